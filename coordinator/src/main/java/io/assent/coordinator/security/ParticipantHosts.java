package io.assent.coordinator.security;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The hosts to which an operator has pinned participant IDs. An ID that is not pinned may use any allowed host. */
public final class ParticipantHosts {

    private static final String PROPERTY = "assent.security.participant-hosts";
    private static final Pattern PUNCTUATION = Pattern.compile("[._-]");

    private final Map<String, AllowedEndpoints> byId = new HashMap<>();

    /** An environment variable loses the case and punctuation of an ID. Its pin must apply all the same. */
    private final Map<String, List<AllowedEndpoints>> byRelaxedId = new HashMap<>();

    ParticipantHosts(Map<String, List<String>> pins) {
        new TreeMap<>(pins).forEach((id, hosts) -> {
            AllowedEndpoints endpoints = AllowedEndpoints.of(PROPERTY + "." + id, hosts);
            byId.put(id, endpoints);
            byRelaxedId.computeIfAbsent(relaxed(id), any -> new ArrayList<>()).add(endpoints);
        });
    }

    private static String relaxed(String id) {
        return PUNCTUATION.matcher(id).replaceAll("").toLowerCase(Locale.ROOT);
    }

    /** Completes the sentence about a field whose URL this class does not {@linkplain #permits permit}. */
    public static String rejectionOf(String participant) {
        return "has a host that is missing from " + PROPERTY + "." + participant + " on the coordinators. That list"
                + " must include every instance, load balancer and resolver of the participant";
    }

    /**
     * Returns whether the participant may be reached at the endpoint URL. An ID without an exact pin must satisfy every
     * pin that may have been meant for it, so that it cannot gain the hosts of a similarly named participant.
     */
    public boolean permits(String participant, String endpoint) {
        if (byId.isEmpty()) {
            return true;
        }
        AllowedEndpoints exact = byId.get(participant);
        List<AllowedEndpoints> pins =
                exact == null ? byRelaxedId.getOrDefault(relaxed(participant), List.of()) : List.of(exact);
        return pins.stream().allMatch(pin -> pin.findRejection(endpoint).isEmpty());
    }
}
