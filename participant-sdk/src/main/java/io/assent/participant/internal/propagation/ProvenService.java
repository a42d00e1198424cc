package io.assent.participant.internal.propagation;

import io.assent.participant.BranchField;
import io.assent.participant.Deadline;
import io.assent.participant.PathProof;
import io.assent.participant.internal.http.PathHeader;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** The service whose responses have arrived on a path, with their routes and instances. The latest come first. */
record ProvenService(String name, List<String> routes, List<Instance> instances) {

    /** A service of an earlier release, which gives no name. A later release ignores the proof for it. */
    static final ProvenService UNNAMED = new ProvenService("", List.of(), List.of());

    private static final int MAX_ROUTES = 16;
    private static final int MAX_INSTANCES = 32;

    /** An instance that is silent for this long while others respond may be gone, and could not confirm a revocation. */
    private static final Duration INSTANCE_TTL = Duration.ofMinutes(1);

    record Instance(String tag, String endpoint, Deadline until) {}

    /** Adds a later proof of this service. Its instance replaces any other at the same endpoint. */
    ProvenService plus(PathProof proof) {
        Instance latest = new Instance(proof.instance(), proof.endpoint(), Deadline.in(INSTANCE_TTL));
        Stream<Instance> others = instances.stream()
                .filter(other -> !other.endpoint().equals(latest.endpoint())
                        && !other.until().isOver());
        return new ProvenService(
                proof.service(),
                Stream.concat(Stream.of(proof.route()), routes.stream())
                        .distinct()
                        .limit(MAX_ROUTES)
                        .toList(),
                Stream.concat(Stream.of(latest), others).limit(MAX_INSTANCES).toList());
    }

    boolean isNamed() {
        return !name.isEmpty();
    }

    /** Returns the value of {@code Assent-Path} for a call. */
    String pathHeader(long call) {
        return isNamed()
                ? new PathHeader(routes, instances.stream().map(Instance::tag).toList(), call).format()
                : "proven";
    }

    /** Returns whether this service has sent the header, so that no other response has replaced its own. */
    boolean hasSent(BranchField.Answer header, boolean mayWrite) {
        PathProof responder = header.proof();
        if (responder == null) {
            // An instance of an earlier release names neither itself nor the transaction.
            return header.transaction() == null
                    && header.members().stream()
                            .anyMatch(member -> member.participant().equals(name));
        }
        // One path can have several routes. If another one reports the branch, its call count shows hidden work (L8).
        return name.equals(responder.service())
                && (!mayWrite || !header.members().isEmpty() || routes.contains(responder.route()));
    }
}
