package io.assent.coordinator.security;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.protocol.Member;
import io.assent.protocol.api.HostNames;
import io.assent.protocol.wire.ParticipantPaths;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides which links of saga participants this node may call, and with which credentials.
 *
 * <p>Callers choose these URLs, and the node sends PUT, GET and DELETE to them. A link must therefore start with an
 * allowed prefix, and its path must not be one that a server could resolve to a different path. A link to Assent's SDK
 * is checked and authenticated like a branch endpoint instead. No other link receives a secret or a signature.
 */
public final class AllowedLinks {

    private static final String PROPERTY = "assent.lra.allowed-urls";
    private static final String NONE = "none";
    private static final Pattern PREFIX = Pattern.compile("(?i)(https?)://([^/?#@]+)(/[^?#*]*)?");
    private static final Pattern AMBIGUOUS_PATH = Pattern.compile("(?i)/(\\.|%2e){1,2}(/|$)|;|%(2f|5c|3b|25|00)");
    private static final Pattern SDK_PATH = Pattern.compile("(.*?)" + ParticipantPaths.SAGAS + "/([^/]*).*");
    private static final AllowedEndpoints ANY_HOST = new AllowedEndpoints(List.of("*"));

    private final List<Prefix> prefixes;
    private final AllowedEndpoints endpoints;
    private final Credentials credentials;

    /** An allowed prefix. A null scheme stands for both. */
    private record Prefix(@Nullable String scheme, AllowedEndpoints hosts, String path) {

        static Prefix parse(String text) {
            Matcher parts = PREFIX.matcher(text.strip());
            if (!parts.matches()) {
                throw new StartupRefusedException(
                        PROPERTY + " is not valid: \"" + text + "\" is not a URL prefix.",
                        "Use prefixes such as https://orders.internal or http://*.shop.internal:8080/lra, or " + NONE
                                + " alone if only services with Assent's SDK take part in sagas.");
            }
            String path = Objects.requireNonNullElse(parts.group(3), "");
            return new Prefix(
                    parts.group(1),
                    AllowedEndpoints.of(PROPERTY, List.of(withPort(parts.group(1), parts.group(2)))),
                    path.endsWith("/") ? path : path + "/");
        }

        private static String withPort(String scheme, String authority) {
            if (authority.endsWith(":*")) {
                return authority.substring(0, authority.length() - 2);
            }
            return authority.matches(".*:[0-9]+") ? authority : authority + (scheme.length() == 4 ? ":80" : ":443");
        }

        boolean allows(URI url) {
            return (scheme == null || scheme.equalsIgnoreCase(url.getScheme()))
                    && (url.getRawPath() + "/").startsWith(path)
                    && hosts.findRejection(originOf(url)).isEmpty();
        }
    }

    /** The participant and the branch endpoint of the service to which a link of the SDK leads. */
    private record Service(String participant, String endpoint) {

        static Optional<Service> of(URI url) {
            Matcher path = SDK_PATH.matcher(url.getRawPath());
            return path.matches()
                    ? Optional.of(new Service(path.group(2), originOf(url) + path.group(1) + ParticipantPaths.BRANCHES))
                    : Optional.empty();
        }
    }

    /**
     * Creates the allowlist.
     *
     * @param loopback whether this node listens only on loopback
     * @throws StartupRefusedException if a prefix is invalid, or a required list is missing
     */
    AllowedLinks(LraProperties properties, boolean loopback, AllowedEndpoints endpoints, Credentials credentials) {
        this.endpoints = endpoints;
        this.credentials = credentials;
        List<String> configured = properties.allowedUrls();
        if (!configured.isEmpty()) {
            prefixes = configured.equals(List.of(NONE))
                    ? List.of()
                    : configured.stream().map(Prefix::parse).toList();
        } else if (loopback) {
            prefixes = List.of(new Prefix(null, AllowedEndpoints.loopbackOnly(), "/"));
        } else if (properties.url() == null) {
            prefixes = List.of();
        } else {
            throw new StartupRefusedException(
                    "assent.lra.url is set and the node is reachable from other hosts, but " + PROPERTY
                            + " is not set. Any caller could make the node send requests to any URL.",
                    "Set " + PROPERTY + " to the URL prefixes of the participants (https://*.shop.internal), or to "
                            + NONE + " if only services with Assent's SDK take part in sagas.");
        }
    }

    private static String originOf(URI url) {
        return url.getScheme() + "://" + url.getRawAuthority();
    }

    /** Returns why a link may not be called, worded to follow its name, or empty if it may. */
    public Optional<String> findRejection(URI url) {
        if (url.getHost() == null || url.getScheme() == null) {
            return Optional.of(HostNames.underscoreIn(url.toString()).orElse("must be an absolute URL with a host"));
        }
        Optional<String> malformed = ANY_HOST.findRejection(originOf(url)).map(AllowedEndpoints.Rejection::sentence);
        if (malformed.isPresent()) {
            return malformed;
        }
        if (url.getRawFragment() != null
                || AMBIGUOUS_PATH.matcher(url.getRawPath()).find()) {
            return Optional.of("must not have a fragment, or a path with a dot segment, a semicolon, or an encoded"
                    + " slash, backslash or percent sign");
        }
        Optional<Service> service = Service.of(url);
        if (service.isPresent()) {
            return findRejection(service.get());
        }
        return prefixes.stream().anyMatch(prefix -> prefix.allows(url))
                ? Optional.empty()
                : Optional.of(
                        "is not a URL that this coordinator may call; an operator can add its prefix to " + PROPERTY);
    }

    private Optional<String> findRejection(Service service) {
        if (!Member.isParticipantId(service.participant())) {
            return Optional.of("must have a participant ID after /assent/v1/sagas/");
        }
        if (!credentials.participantHosts().permits(service.participant(), service.endpoint())) {
            return Optional.of(ParticipantHosts.rejectionOf(service.participant()));
        }
        return endpoints.findRejection(service.endpoint()).map(AllowedEndpoints.Rejection::sentence);
    }

    /**
     * Checks that a caller may register, read, replace or remove a link. Only an initiator may act for another participant's ID.
     *
     * @throws AccessRejectedException if it may not
     */
    public void requireAccess(Caller caller, URI url) {
        if (!caller.is(Role.INITIATOR)) {
            Service.of(url).ifPresent(service -> caller.requireToSpeakFor(service.participant()));
        }
    }

    /** Returns the headers that authenticate a request to an allowed link. */
    public Map<String, String> credentialsFor(URI url) {
        return Service.of(url)
                .map(service -> credentials.forParticipants(service.endpoint(), List.of(service.participant())))
                .orElse(Map.of());
    }
}
