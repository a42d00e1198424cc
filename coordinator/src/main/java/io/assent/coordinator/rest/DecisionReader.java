package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.routing.RefusedRequestException;
import io.assent.protocol.AbortReason;
import io.assent.protocol.CommitMember;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.AbortRequest;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.CommitRequest;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/** Checks a request to commit or to abort. */
@Component
final class DecisionReader {

    private static final Logger LOG = LoggerFactory.getLogger(DecisionReader.class);

    private final LimitProperties limits;
    private final BranchReader branches;

    DecisionReader(LimitProperties limits, BranchReader branches) {
        this.limits = limits;
        this.branches = branches;
    }

    /**
     * The terms that a request to commit names.
     *
     * @param request the body, or null when there was none
     * @throws RefusedRequestException when a field is wrong
     */
    CommitTerms commit(@Nullable CommitRequest request) {
        CommitRequest body = request == null ? new CommitRequest(null, null, null) : request;
        FieldErrors errors = new FieldErrors();
        Group.Await await =
                errors.constant(body.getAwait(), Group.Await.class, Arrays.asList(Group.Await.values()), "await");
        Duration wait = errors.duration(body.getWait(), limits.waitDefault(), "wait");
        errors.requireBetween(wait, Duration.ZERO, limits.waitMax(), "wait");
        List<CommitMember> members = members(body.getBranches(), errors);
        errors.throwIfAny();
        return new CommitTerms(members, await == null ? Group.Await.COMPLETION : await, wait);
    }

    private @Nullable List<CommitMember> members(@Nullable List<@Nullable CommitBranch> given, FieldErrors errors) {
        if (given == null) {
            return null;
        }
        if (given.size() > limits.branches()) {
            throw RefusedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The request names " + given.size() + " branches, and a transaction may have " + limits.branches()
                            + ". Use fewer participants, or raise assent.limits.branches on every coordinator.");
        }
        Set<String> seen = new HashSet<>();
        List<CommitMember> members = new ArrayList<>();
        for (int i = 0; i < given.size(); i++) {
            String path = "branches[" + i + "]";
            CommitBranch branch = given.get(i);
            if (branch == null) {
                errors.add(path, "must be a branch and is null");
                continue;
            }
            CommitMember member = branches.read(branch, path + ".", errors);
            errors.require(
                    seen.add(member.participant()) || member.participant().isEmpty(),
                    path + ".participant",
                    "names a participant that an earlier entry names");
            members.add(member);
        }
        return members;
    }

    /**
     * What a request to abort asks for. A branch that is named wrongly is left out, and does not stop the abort.
     *
     * @param request the body, or null when there was none
     * @throws RefusedRequestException when the message is too long
     */
    AbortTerms abort(TransactionId id, @Nullable AbortRequest request) {
        String message = request == null ? null : request.message();
        FieldErrors errors = new FieldErrors();
        errors.requireLength(message, limits.message(), "message");
        errors.throwIfAny();
        List<@Nullable CommitBranch> given =
                request == null || request.branches() == null ? List.of() : request.branches();
        FieldErrors leftOut = new FieldErrors();
        List<CommitMember> named = new ArrayList<>();
        for (int i = 0; i < Math.min(given.size(), limits.branches()); i++) {
            reachable(given.get(i), "branches[" + i + "]", leftOut).ifPresent(named::add);
        }
        leftOut.require(
                given.size() <= limits.branches(),
                "branches",
                "has " + given.size() + " entries, and only the first " + limits.branches() + " count");
        if (!leftOut.isEmpty()) {
            LOG.warn("not all branches named in an abort are told of it: transaction={} {}", id, leftOut);
        }
        return new AbortTerms(new AbortReason(AbortReason.Code.INITIATOR, null, message), named);
    }

    /** Who is told of an abort; of what is named, only where it is reached matters. */
    private Optional<CommitMember> reachable(@Nullable CommitBranch given, String path, FieldErrors leftOut) {
        if (given == null) {
            return Optional.empty();
        }
        FieldErrors errors = new FieldErrors();
        CommitMember member = branches.read(
                new CommitBranch(
                        given.participant(), given.endpoint(), given.fallbackEndpoint(), null, null, null, null, null),
                path + ".",
                errors);
        leftOut.addAll(errors);
        return errors.isEmpty() ? Optional.of(member) : Optional.empty();
    }
}
