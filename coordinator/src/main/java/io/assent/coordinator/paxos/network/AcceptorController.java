package io.assent.coordinator.paxos.network;

import io.assent.coordinator.leader.PeerProbes;
import io.assent.coordinator.paxos.network.AcceptorJson.Calls;
import io.assent.coordinator.paxos.network.AcceptorJson.Replies;
import io.assent.coordinator.routing.BufferedRequest;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeIdentity;
import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.coordinator.security.Caller;
import io.assent.protocol.AcceptorId;
import io.assent.protocol.IncarnationKey;
import io.assent.protocol.MalformedTransactionIdException;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.ProblemType;
import io.assent.protocol.message.VotesAnswerForm;
import io.assent.protocol.message.VotesForm;
import io.assent.protocol.paxoscommit.AcceptorReply;
import io.assent.protocol.paxoscommit.AcceptorRequest;
import io.assent.protocol.paxoscommit.MemberListProof;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.wire.ApiPaths;
import io.swagger.v3.oas.annotations.Hidden;
import jakarta.servlet.http.HttpServletRequest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.servlet.HandlerMapping;
import org.springframework.web.util.WebUtils;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/** Handles the requests of participants and other nodes to this node's acceptors. */
@RestController
final class AcceptorController {

    private static final Logger LOG = LoggerFactory.getLogger(AcceptorController.class);
    private static final int MAX_ITEMS_PER_REQUEST = 256;
    private static final int MAX_BODY_BYTES = 512 * 1024;
    private static final long REPLY_TIMEOUT_SECONDS = 5;

    private final ClusterLayout layout;
    private final HostedAcceptors localAcceptors;
    private final AcceptorsByGroup acceptors;
    private final PeerProbes probes;

    AcceptorController(
            ClusterLayout layout, HostedAcceptors localAcceptors, AcceptorsByGroup acceptors, PeerProbes probes) {
        this.layout = layout;
        this.localAcceptors = localAcceptors;
        this.acceptors = acceptors;
        this.probes = probes;
    }

    // Requests from participants

    /** Groups the votes for one transaction and participant list into a single request to the acceptor. */
    private record Bundle(
            TransactionId transaction,
            Registered registered,
            @Nullable String proof) {}

    private record CastVote(Bundle bundle, String branch) {}

    @PostMapping(ApiPaths.ACCEPTOR_VOTES)
    VotesAnswerForm votes(@RequestBody(required = false) @Nullable VotesForm body, HttpServletRequest request) {
        @Nullable BufferedRequest buffered = WebUtils.getNativeRequest(request, BufferedRequest.class);
        if (buffered != null && buffered.body().length > MAX_BODY_BYTES) {
            throw RejectedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The body is longer than " + MAX_BODY_BYTES + " bytes. Send the votes in several requests.");
        }
        VotesForm form = body == null ? new VotesForm(null, null, null) : body;
        AcceptorId addressed = parseAcceptorId(form.acceptor(), form.incarnation());
        List<CastVote> castVotes = read("votes", form.votes(), this::parseVote);
        Caller caller = Caller.of(request);
        castVotes.forEach(vote -> caller.requireToSpeakFor(vote.branch()));
        Map<Bundle, List<String>> bundles = new LinkedHashMap<>();
        castVotes.forEach(vote ->
                bundles.computeIfAbsent(vote.bundle(), any -> new ArrayList<>()).add(vote.branch()));
        Map<Bundle, CompletableFuture<AcceptorReply>> futures = new LinkedHashMap<>();
        bundles.forEach((bundle, prepared) -> {
            OwnAcceptor acceptor = localAcceptors.of(bundle.transaction().group());
            if (acceptor != null && isIssuedByLeader(bundle)) {
                var votes = new AcceptorRequest.VoteBundle(bundle.transaction(), bundle.registered(), prepared);
                futures.put(bundle, acceptor.submit(addressed, votes));
            }
        });
        await(futures.values()).forEach(reply -> reportVotes(addressed, reply));
        return new VotesAnswerForm(castVotes.stream()
                .map(vote -> toResponseItem(vote, futures.get(vote.bundle())))
                .toList());
    }

    private CastVote parseVote(VotesForm.@Nullable Item vote, String field) {
        String transaction = vote == null ? null : vote.transaction();
        if (vote == null || transaction == null) {
            throw RejectedRequestException.ofField(field + ".transaction", "is missing");
        }
        TransactionId id = TransactionId.parse(transaction);
        if (!id.protocol().asksAcceptors()) {
            throw RejectedRequestException.ofField(
                    field + ".transaction", "identifies a " + id.protocol() + " transaction, which has no acceptors");
        }
        if (isForged(id)) {
            throw RejectedRequestException.ofId("No coordinator of this cluster issued the transaction ID in " + field);
        }
        Registered registered;
        try {
            registered = AcceptorJson.participants(vote.participants());
        } catch (IllegalArgumentException e) {
            throw RejectedRequestException.ofField(field + ".participants", String.valueOf(e.getMessage()));
        }
        String branch = vote.branch();
        if (branch == null || !registered.contains(branch)) {
            throw RejectedRequestException.ofField(field + ".branch", "must be one of the participants");
        }
        return new CastVote(new Bundle(id, registered, vote.proof()), branch);
    }

    /** Returns whether the ID is forged. This is checked first, so that a forged ID cannot cause a disk write. */
    private boolean isForged(TransactionId id) {
        IncarnationKey key = keyOf(id);
        return key != null && !id.isGenuine(key);
    }

    /** Checks the proof of the member list (Q11). The leader relays the vote of a participant that sends none. */
    private boolean isIssuedByLeader(Bundle bundle) {
        return MemberListProof.isValid(
                bundle.proof(), keyOf(bundle.transaction()), bundle.transaction(), bundle.registered());
    }

    private @Nullable IncarnationKey keyOf(TransactionId id) {
        OwnAcceptor acceptor = localAcceptors.of(id.group());
        GroupState state = acceptor == null ? null : acceptor.log().state();
        return state == null || !state.isOfThisIncarnation(id) ? null : state.incarnationKey();
    }

    private void reportVotes(AcceptorId addressed, AcceptorReply reply) {
        if (reply instanceof AcceptorReply.VotesAccepted votes) {
            acceptors.find(votes.transaction().group()).ifPresent(group -> group.report(addressed, votes));
        } else if (reply instanceof AcceptorReply.Rejected rejected
                && rejected.reason() == AcceptorReply.Reason.CONTRADICTION) {
            LOG.error(
                    "A vote has a different participant list than acceptor {} has recorded: transaction={}",
                    addressed,
                    rejected.transaction());
        }
    }

    private static VotesAnswerForm.Item toResponseItem(
            CastVote vote, @Nullable CompletableFuture<AcceptorReply> futures) {
        AcceptorReply reply = futures == null ? null : futures.join();
        return new VotesAnswerForm.Item(
                vote.bundle().transaction().toString(),
                vote.branch(),
                reply instanceof AcceptorReply.VotesAccepted,
                reply instanceof AcceptorReply.Refused refused
                        ? refused.promised().number()
                        : null);
    }

    // Requests from other nodes

    /**
     * Returns the identity of this node's acceptors. For each hosted group, it contains the incarnation of the storage
     * ({@code null} until it is open), the replicas that have had data, and what the log knows of each replica's
     * acceptor. It also carries the results of this node's probes.
     */
    @Hidden
    @GetMapping(ApiPaths.ACCEPTOR)
    NodeIdentity identity() {
        return new NodeIdentity(
                layout.self().id(),
                localAcceptors.all().stream().map(AcceptorController::identity).toList(),
                probes.results());
    }

    private static NodeIdentity.Group identity(OwnAcceptor acceptor) {
        AcceptorId self = acceptor.self();
        return new NodeIdentity.Group(
                acceptor.group(),
                acceptor.replica(),
                self == null ? null : self.incarnationText(),
                List.copyOf(acceptor.log().state().holders()),
                acceptor.recordedIds().values().stream()
                        .map(NodeIdentity.Known::of)
                        .toList(),
                acceptor.log().status().accepting() ? null : Boolean.TRUE);
    }

    /**
     * Handles a leader's requests to an acceptor: accepting relayed votes, Paxos phases 1 and 2, the seal that precedes
     * a FORGET, and paging through the stored transactions that are not known to be finished.
     */
    @Hidden
    @PostMapping({
        ApiPaths.ACCEPTOR_RELAYS,
        ApiPaths.ACCEPTOR_PROMISES,
        ApiPaths.ACCEPTOR_ACCEPTANCES,
        ApiPaths.ACCEPTOR_SEALS,
        ApiPaths.ACCEPTOR_UNLEARNED
    })
    Replies ask(@RequestBody(required = false) @Nullable Calls body, HttpServletRequest request) {
        Calls calls = body == null ? new Calls(null, null, null, null) : body;
        AcceptorId addressed = parseAcceptorId(calls.acceptor(), calls.incarnation());
        Integer group = calls.group();
        OwnAcceptor acceptor = group == null ? null : localAcceptors.of(group);
        if (acceptor == null) {
            throw RejectedRequestException.ofField("group", "must be a group that this node hosts");
        }
        String path = String.valueOf(request.getAttribute(HandlerMapping.BEST_MATCHING_PATTERN_ATTRIBUTE));
        List<CompletableFuture<AcceptorReply>> futures = read(path, calls).stream()
                .map(each -> acceptor.submit(addressed, each))
                .toList();
        return new Replies(
                await(futures).stream().<JsonNode>map(AcceptorJson::write).toList());
    }

    private static List<AcceptorRequest> read(String path, Calls calls) {
        return read("requests", calls.requests(), (json, field) -> AcceptorJson.readRequest(path, json));
    }

    /** Receives, on behalf of the leader, an acceptor's report of the votes that it has accepted. */
    @Hidden
    @PostMapping(ApiPaths.ACCEPTOR_REPORTS)
    @ResponseStatus(HttpStatus.NO_CONTENT)
    void reports(@RequestBody(required = false) @Nullable Calls body) {
        Calls calls = body == null ? new Calls(null, null, null, null) : body;
        AcceptorId sender = parseAcceptorId(calls.acceptor(), calls.incarnation());
        for (AcceptorRequest each : read(ApiPaths.ACCEPTOR_REPORTS, calls)) {
            if (each instanceof AcceptorRequest.VoteBundle votes) {
                var accepted =
                        new AcceptorReply.VotesAccepted(votes.transaction(), votes.registered(), votes.prepared());
                acceptors.find(votes.transaction().group()).ifPresent(group -> group.notifyListener(sender, accepted));
            }
        }
    }

    // Shared helpers

    private static AcceptorId parseAcceptorId(@Nullable String acceptor, @Nullable String incarnation) {
        if (acceptor == null || acceptor.isEmpty()) {
            throw RejectedRequestException.ofField("acceptor", "is missing");
        }
        if (incarnation == null) {
            throw RejectedRequestException.ofField("incarnation", "is missing");
        }
        try {
            return AcceptorId.of(acceptor, incarnation);
        } catch (IllegalArgumentException e) {
            throw RejectedRequestException.ofField("incarnation", "must be 16 hexadecimal digits and not zero");
        }
    }

    /**
     * Converts each item of a list, passing its field name to the reader. An invalid item rejects the whole request.
     */
    private static <F, T> List<T> read(String name, @Nullable List<F> items, BiFunction<F, String, T> reader) {
        if (items == null) {
            throw RejectedRequestException.ofField(name, "is missing");
        }
        if (items.size() > MAX_ITEMS_PER_REQUEST) {
            throw RejectedRequestException.of(
                    ProblemType.TOO_LARGE,
                    "The request contains " + items.size() + " " + name + ", but the limit is " + MAX_ITEMS_PER_REQUEST
                            + ". Send them in several requests.");
        }
        List<T> read = new ArrayList<>(items.size());
        for (F item : items) {
            String field = name + "[" + read.size() + "]";
            try {
                read.add(reader.apply(item, field));
            } catch (MalformedTransactionIdException e) {
                throw RejectedRequestException.ofId(e.getMessage());
            } catch (IllegalArgumentException | JacksonException e) {
                throw RejectedRequestException.ofField(
                        field, "is not a valid acceptor request (" + e.getMessage() + ")");
            }
        }
        return read;
    }

    /**
     * Blocks the request thread until all replies have arrived. If one fails or times out, it is unknown what the
     * acceptor has persisted.
     */
    private static List<AcceptorReply> await(Collection<CompletableFuture<AcceptorReply>> replies) {
        try {
            CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                    .orTimeout(REPLY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .join();
            return replies.stream().map(CompletableFuture::join).toList();
        } catch (CompletionException e) {
            boolean overloaded = e.getCause() instanceof RejectedExecutionException;
            String problem = switch (e.getCause()) {
                case RejectedExecutionException cause -> cause.getMessage();
                case OwnAcceptor.NotOpenException cause -> cause.getMessage();
                case TimeoutException cause -> "The acceptor's disk write timed out";
                case null, default -> "The acceptor has stopped and its node is shutting down";
            };
            throw RejectedRequestException.of(
                    overloaded ? ProblemType.OVERLOADED : ProblemType.NOT_READY,
                    problem
                            + ". Retry the same request after the Retry-After delay, or send it to the other"
                            + " acceptors.");
        }
    }
}
