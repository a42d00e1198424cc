package io.assent.coordinator.rest;

import io.assent.coordinator.leader.HeldBranches;
import io.assent.coordinator.leader.TransactionSize;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.routing.VoteProperties;
import io.assent.coordinator.security.AllowedEndpoints;
import io.assent.coordinator.security.Credentials;
import io.assent.coordinator.security.ParticipantHosts;
import io.assent.protocol.CommitMember;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.api.BranchRequest;
import io.assent.protocol.api.CommitBranch;
import io.assent.protocol.api.ProblemType;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Component;

/** Validates the branches in a request and converts them to transaction members. */
@Component
final class BranchReader {
    private static final Logger LOG = LoggerFactory.getLogger(BranchReader.class);
    private static final Pattern VISIBLE = Pattern.compile("[!-~]*");
    private static final Pattern TOKEN = Pattern.compile("[ -~]+");

    /** The size of about thirty ordinary branches. */
    private static final int LARGE_BYTES = 16 * 1024;

    private final LimitProperties limits;
    private final AllowedEndpoints endpoints;
    private final ParticipantHosts participantHosts;
    private final VoteProperties votes;
    private final OverloadGuard guard;

    BranchReader(
            LimitProperties limits,
            AllowedEndpoints endpoints,
            Credentials credentials,
            VoteProperties votes,
            OverloadGuard guard) {
        this.participantHosts = credentials.participantHosts();
        this.limits = limits;
        this.endpoints = endpoints;
        this.votes = votes;
        this.guard = guard;
    }

    /**
     * Returns the member described by an enlist request.
     *
     * @throws RejectedRequestException if a field is invalid, the body is missing, or the heap has no room for a branch
     */
    Member read(@Nullable BranchRequest body) {
        if (body == null) {
            throw RejectedRequestException.ofField("participant", "is missing because the request has no body");
        }
        FieldErrors errors = new FieldErrors();
        boolean votesNo = InputFormats.matches(body.vote(), Vote.NO);
        errors.require(body.endpoint() != null, "endpoint", "is missing");
        errors.require(!votesNo, "vote", "must not be NO; abort the transaction instead of enlisting the branch");
        CommitBranch branch = new CommitBranch(
                body.participant(),
                body.endpoint(),
                body.fallbackEndpoint(),
                body.protocols(),
                body.onePhase(),
                body.token(),
                body.calls(),
                votesNo ? null : body.vote());
        CommitMember named = read(branch, "", new Vote[] {Vote.YES, Vote.READ_ONLY}, errors);
        errors.throwIfAny();
        guard.admit(OverloadGuard.Growth.ADDITION);
        return Objects.requireNonNull(named.toMember());
    }

    /**
     * Returns the members listed in a commit request, or {@code null} if the request relies on the enlisted branches.
     */
    @Nullable
    List<CommitMember> readCommitBranches(@Nullable List<@Nullable CommitBranch> given, FieldErrors errors) {
        if (given == null) {
            guard.admit(OverloadGuard.Growth.COMMIT);
            return null;
        }
        if (given.size() > limits.branches()) {
            throw RejectedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The request lists " + given.size() + " branches, but the maximum per transaction is "
                            + limits.branches()
                            + ". Use fewer participants, or increase assent.limits.branches on every coordinator.");
        }
        Set<String> seen = new HashSet<>();
        List<CommitMember> members = new ArrayList<>();
        for (int i = 0; i < given.size(); i++) {
            String path = "branches[" + i + "]";
            CommitBranch branch = given.get(i);
            if (branch == null) {
                errors.add(path, "must not be null");
                continue;
            }
            CommitMember member = read(branch, path + ".", Vote.values(), errors);
            errors.require(
                    seen.add(member.participant()) || member.participant().isEmpty(),
                    path + ".participant",
                    "duplicates the participant of an earlier entry");
            members.add(member);
        }
        if (errors.isEmpty() && !members.isEmpty()) {
            guard.admit(isLarge(members) ? OverloadGuard.Growth.LARGE_COMMIT : OverloadGuard.Growth.COMMIT);
        }
        return members;
    }

    private static boolean isLarge(List<CommitMember> members) {
        int bytes = 0;
        for (CommitMember member : members) {
            bytes += TransactionSize.ofBranch(member.endpoint(), member.fallbackEndpoint());
        }
        return bytes > LARGE_BYTES;
    }

    /** Returns the members listed in an abort request. An invalid entry is skipped and does not prevent the abort. */
    List<CommitMember> readAbortBranches(TransactionId id, List<@Nullable CommitBranch> given) {
        FieldErrors skipped = new FieldErrors();
        List<CommitMember> named = new ArrayList<>();
        for (int i = 0; i < Math.min(given.size(), limits.branches()); i++) {
            readAbortBranch(given.get(i), "branches[" + i + "]", skipped).ifPresent(named::add);
        }
        skipped.require(
                given.size() <= limits.branches(),
                "branches",
                "has " + given.size() + " entries, but only the first " + limits.branches() + " are used");
        if (!skipped.isEmpty()) {
            LOG.warn(
                    "Some branches listed in an abort request were skipped and will not be notified: transaction={} {}",
                    id,
                    skipped);
        }
        return named;
    }

    /** Reads a branch to notify of an abort. Only its participant ID and endpoints are used. */
    private Optional<CommitMember> readAbortBranch(@Nullable CommitBranch given, String path, FieldErrors skipped) {
        if (given == null) {
            return Optional.empty();
        }
        FieldErrors errors = new FieldErrors();
        CommitMember member = read(
                new CommitBranch(
                        given.participant(), given.endpoint(), given.fallbackEndpoint(), null, null, null, null, null),
                path + ".",
                Vote.values(),
                errors);
        skipped.addAll(errors);
        return errors.isEmpty() ? Optional.of(member) : Optional.empty();
    }

    private CommitMember read(CommitBranch branch, String path, Vote[] allowed, FieldErrors errors) {
        String participant = branch.participant();
        if (participant == null) {
            errors.add(path + "participant", "is missing");
        } else {
            errors.require(
                    Member.isParticipantId(participant),
                    path + "participant",
                    "must be 1 to 64 letters, digits, dots, dashes or underscores");
        }
        checkEndpoint(participant, branch.endpoint(), path + "endpoint", errors);
        checkEndpoint(participant, branch.fallbackEndpoint(), path + "fallbackEndpoint", errors);
        checkWork(branch, path, errors);
        errors.require(
                !HeldBranches.isHolder(branch.endpoint()) || branch.fallbackEndpoint() != null,
                path + "fallbackEndpoint",
                "is missing; a held branch needs the parameter fallback of its Assent-Branch header");
        return HeldBranches.withResolverAsEndpoint(new CommitMember(
                participant == null ? "" : participant,
                branch.endpoint(),
                branch.fallbackEndpoint(),
                protocols(branch.protocols(), path + "protocols", errors),
                Boolean.TRUE.equals(branch.onePhase()),
                branch.token(),
                branch.calls(),
                effectiveVote(errors.constant(branch.vote(), allowed, path + "vote"))));
    }

    /**
     * Returns the vote, or {@code null} if this node ignores handed-over votes. NO always counts, as it can only abort.
     */
    private @Nullable Vote effectiveVote(@Nullable Vote vote) {
        boolean ignored = votes.handedOver() == VoteProperties.HandedOver.IGNORE && vote != Vote.NO;
        return ignored ? null : vote;
    }

    private void checkEndpoint(@Nullable String participant, @Nullable String url, String field, FieldErrors errors) {
        errors.requireLength(url, limits.endpoint(), field);
        if (url == null || VISIBLE.matcher(url).matches()) {
            errors.requireAllowed(url, endpoints, field);
            if (participant != null && url != null && !participantHosts.permits(participant, url)) {
                errors.addForbiddenEndpoint(field, ParticipantHosts.rejectionOf(participant));
            }
        } else {
            errors.add(field, "must contain only visible ASCII characters; percent-encode other characters as UTF-8");
        }
    }

    private void checkWork(CommitBranch branch, String path, FieldErrors errors) {
        String token = branch.token();
        if (token != null) {
            errors.requireLength(token, limits.token(), path + "token");
            errors.require(TOKEN.matcher(token).matches(), path + "token", "must be printable ASCII and not empty");
        }
        Integer calls = branch.calls();
        errors.require(calls == null || calls >= 0, path + "calls", "must not be negative");
    }

    private static @Nullable List<Protocol> protocols(
            @Nullable List<@Nullable String> names, String field, FieldErrors errors) {
        if (names == null) {
            return null;
        }
        errors.require(!names.isEmpty(), field, "must contain at least one protocol or be omitted");
        Set<Protocol> protocols = EnumSet.noneOf(Protocol.class);
        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i) == null ? "null" : names.get(i);
            Protocol protocol = errors.constant(name, Protocol.values(), field + "[" + i + "]");
            if (protocol != null) {
                protocols.add(protocol);
            }
        }
        return new ArrayList<>(protocols);
    }
}
