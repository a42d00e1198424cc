package io.assent.participant.internal.propagation;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.internal.http.RevocationToken;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.api.BeginRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Revokes the proof of a call to which another service has responded (rule L9). Only the named service knows whether a
 * gateway has routed the call elsewhere, or has replaced its response.
 *
 * <p>A caller may reach that service only through the gateway, whereas coordinators reach and authenticate with every
 * instance. The request therefore travels as the PREPARE of a separate transaction, whose only member is the instance.
 * That transaction changes no data, and commits if the instance has not used the proof.
 *
 * @param coordinators null in a program that has created its interceptor without them
 */
record ProofRevoker(@Nullable CoordinatorClient coordinators) {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final BeginRequest BEGIN =
            new BeginRequest(Protocol.TWO_PHASE.name(), TIMEOUT.toString(), "assent.revoke-proof", null, null);

    /**
     * Revokes the proof at each instance that it names.
     *
     * @param sentAt the {@link System#nanoTime} before the call was sent
     * @return the reason why an instance may have used the proof, or empty if none has
     */
    Optional<String> revoke(ProvenService service, long call, long sentAt) {
        if (coordinators == null) {
            return Optional.of("this HTTP client has no access to the coordinators");
        }
        Deadline until = Deadline.in(TIMEOUT);
        long seconds = TIMEOUT.plusNanos(System.nanoTime() - sentAt).toSeconds() + 1;
        try {
            for (ProvenService.Instance instance : service.instances()) {
                Member member = Member.of(service.name(), instance.endpoint())
                        .withWork(new RevocationToken(instance.tag(), call, seconds).format(), 1);
                coordinators.commit(coordinators.begin(BEGIN, until), List.of(member), until);
            }
        } catch (RuntimeException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
        return until.isOver() ? Optional.of("its vote arrived too late") : Optional.empty();
    }
}
