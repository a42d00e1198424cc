package io.assent.protocol.paxoscommit;

import io.assent.protocol.AcceptorId;
import io.assent.protocol.AcceptorList;
import io.assent.protocol.Outcome;
import io.assent.protocol.paxoscommit.RegistrarValue.Registered;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Explores every state that three acceptors can reach. An acceptor can receive any sent message at any time and any
 * number of times. All participants vote, and every ballot can have an active proposer.
 */
final class ExhaustiveModel {

    private static final AcceptorList ACCEPTORS = PaxosFixtures.THREE_ACCEPTORS;
    private static final int[] MAJORITIES = {0b011, 0b101, 0b110, 0b111};

    private final Rules rules;
    private final Registered registered;
    private final List<Ballot> ballots;
    private final Set<String> seen = new HashSet<>();
    private final Deque<ModelState> open = new ArrayDeque<>();
    private int committed;
    private int aborted;

    ExhaustiveModel(Rules rules, Registered registered, List<Ballot> ballots) {
        this.rules = rules;
        this.registered = registered;
        this.ballots = ballots;
    }

    /** Thrown when two different outcomes can be reported. */
    static final class Disagreement extends RuntimeException {
        Disagreement(String message, @Nullable Throwable cause) {
            super(message, cause);
        }
    }

    /** One state of the model. It does not change after it has been visited. */
    private static final class ModelState {
        private final AcceptorState[] acceptors;
        /** The promises by ballot and acceptor, with null for a missing promise. */
        private final AcceptorReply.Phase1b[][] promises;
        /** The proposals by ballot, with null for a missing proposal. */
        private final Proposal[] proposals;
        /** All acceptances that the acceptors have reported. */
        private final Tally tally;
        /** The tally as text, for the state's key. */
        private final String tallyKey;
        /** An outcome that a proposer reported without a tally, or null. */
        private final @Nullable Outcome reported;
        /** The number of crashes that can still occur. */
        private final int crashes;

        ModelState(
                AcceptorState[] acceptors,
                AcceptorReply.Phase1b[][] promises,
                Proposal[] proposals,
                Tally tally,
                String tallyKey,
                @Nullable Outcome reported,
                int crashes) {
            this.acceptors = acceptors;
            this.promises = promises;
            this.proposals = proposals;
            this.tally = tally;
            this.tallyKey = tallyKey;
            this.reported = reported;
            this.crashes = crashes;
        }

        ModelState copy() {
            AcceptorReply.Phase1b[][] promisesCopy = new AcceptorReply.Phase1b[promises.length][];
            for (int i = 0; i < promises.length; i++) {
                promisesCopy[i] = promises[i].clone();
            }
            return new ModelState(
                    acceptors.clone(), promisesCopy, proposals.clone(), tally, tallyKey, reported, crashes);
        }

        ModelState withAcceptance(Tally next, String keyPart) {
            if (tallyKey.contains(keyPart)) {
                return this;
            }
            String[] all = (tallyKey + keyPart + ";").split(";", -1);
            Arrays.sort(all);
            return new ModelState(
                    acceptors, promises, proposals, next, String.join(";", all).substring(1) + ";", reported, crashes);
        }

        ModelState withReportedOutcome(@Nullable Outcome outcome) {
            return new ModelState(acceptors, promises, proposals, tally, tallyKey, outcome, crashes);
        }

        ModelState withCrash(int acceptor) {
            ModelState next = new ModelState(acceptors, promises, proposals, tally, tallyKey, reported, crashes - 1);
            next.acceptors[acceptor] = AcceptorState.unknown(PaxosFixtures.T);
            return next;
        }

        String key() {
            StringBuilder key = new StringBuilder(160);
            for (AcceptorState state : acceptors) {
                key.append(state.promised()).append(keyPart(state.registrar(), state.branches()));
            }
            for (AcceptorReply.Phase1b[] ofBallot : promises) {
                for (AcceptorReply.Phase1b promise : ofBallot) {
                    key.append(promise == null ? "-" : keyPart(promise.registrar(), promise.branches()));
                }
            }
            for (Proposal proposal : proposals) {
                key.append(proposal == null ? "-" : valueKey(proposal.registrar()))
                        .append('=');
                if (proposal != null) {
                    proposal.branches().values().forEach(value -> key.append(value.code()));
                }
            }
            return key.append(tallyKey).append(reported).append(crashes).toString();
        }

        private static String keyPart(
                @Nullable Acceptance<RegistrarValue> registrar, Map<String, Acceptance<BranchValue>> branches) {
            StringBuilder keyPart = new StringBuilder("[");
            if (registrar != null) {
                keyPart.append(registrar.ballot()).append(valueKey(registrar.value()));
            }
            branches.forEach((participant, it) -> keyPart.append(participant.charAt(participant.length() - 1))
                    .append(it.ballot())
                    .append(it.value().code()));
            return keyPart.append(']').toString();
        }

        private static String valueKey(RegistrarValue value) {
            return value instanceof Registered ? "J" : "A";
        }
    }

    /** The number of states reached, in total and with each outcome. */
    record Result(int states, int committed, int aborted) {}

    /** Visits every state. */
    Result run(int crashes) {
        AcceptorState[] acceptors = new AcceptorState[ACCEPTORS.size()];
        Arrays.fill(acceptors, AcceptorState.unknown(PaxosFixtures.T));
        add(new ModelState(
                acceptors,
                new AcceptorReply.Phase1b[ballots.size()][acceptors.length],
                new Proposal[ballots.size()],
                Tally.of(ACCEPTORS),
                "",
                null,
                crashes));
        while (!open.isEmpty()) {
            ModelState current = open.pop();
            for (ModelState next : successors(current)) {
                add(next);
            }
        }
        return new Result(seen.size(), committed, aborted);
    }

    private void add(ModelState current) {
        if (!seen.add(current.key())) {
            return;
        }
        try {
            Outcome outcome = current.tally.outcome();
            committed += outcome == Outcome.COMMITTED ? 1 : 0;
            aborted += outcome == Outcome.ABORTED ? 1 : 0;
            if (current.reported != null && outcome != null && outcome != current.reported) {
                throw new Disagreement(
                        current.reported + " was reported, " + outcome + " is chosen: " + current.key(), null);
            }
        } catch (IllegalStateException e) {
            throw new Disagreement("Two outcomes are chosen: " + current.key(), e);
        }
        open.push(current);
    }

    private List<ModelState> successors(ModelState current) {
        List<ModelState> next = new ArrayList<>();
        for (int acceptor = 0; acceptor < ACCEPTORS.size(); acceptor++) {
            for (RegistrarValue.Address address : registered.participants()) {
                vote(current, acceptor, address.participant(), next);
            }
            for (int ballot = 0; ballot < ballots.size(); ballot++) {
                promise(current, acceptor, ballot, next);
                accept(current, acceptor, ballot, next);
            }
            if (current.crashes > 0 && !rules.keepsDisk()) {
                next.add(current.copy().withCrash(acceptor));
            }
        }
        for (int ballot = 0; ballot < ballots.size(); ballot++) {
            propose(current, ballot, next);
        }
        return next;
    }

    private AcceptorReply deliver(ModelState next, int acceptor, AcceptorRequest.OfTransaction request) {
        AcceptorState.Step step = rules.onTransaction(next.acceptors[acceptor], request);
        next.acceptors[acceptor] = step.next();
        return step.reply();
    }

    private void vote(ModelState current, int acceptor, String participant, List<ModelState> to) {
        ModelState next = current.copy();
        AcceptorReply reply = deliver(
                next, acceptor, new AcceptorRequest.VoteBundle(PaxosFixtures.T, registered, List.of(participant)));
        if (reply instanceof AcceptorReply.VotesAccepted votes) {
            to.add(next.withAcceptance(count(next, acceptor, votes), acceptor + participant));
        }
    }

    private static Tally count(ModelState current, int acceptor, AcceptorReply.VotesAccepted votes) {
        return current.tally.with(ACCEPTORS.acceptors().get(acceptor).id(), votes);
    }

    private void promise(ModelState current, int acceptor, int ballot, List<ModelState> to) {
        ModelState next = current.copy();
        AcceptorReply reply =
                deliver(next, acceptor, new AcceptorRequest.Phase1a(PaxosFixtures.T, ballots.get(ballot)));
        if (reply instanceof AcceptorReply.Phase1b promise) {
            next.promises[ballot][acceptor] = promise;
            to.add(next);
        }
    }

    private void propose(ModelState current, int ballot, List<ModelState> to) {
        if (current.proposals[ballot] != null) {
            return;
        }
        for (int majority : MAJORITIES) {
            Map<AcceptorId, AcceptorReply.Phase1b> promises = new TreeMap<>();
            for (int acceptor = 0; acceptor < ACCEPTORS.size(); acceptor++) {
                AcceptorReply.Phase1b promise = current.promises[ballot][acceptor];
                if (promise != null && (majority & 1 << acceptor) != 0) {
                    promises.put(ACCEPTORS.acceptors().get(acceptor).id(), promise);
                }
            }
            if (promises.size() == Integer.bitCount(majority)) {
                ModelState next = current.copy();
                next.proposals[ballot] = rules.propose(ACCEPTORS, promises);
                Outcome reported = rules.outcomeOf(ACCEPTORS, promises);
                to.add(reported == null ? next : next.withReportedOutcome(reported));
            }
        }
    }

    private void accept(ModelState current, int acceptor, int ballot, List<ModelState> to) {
        Proposal proposal = current.proposals[ballot];
        if (proposal == null) {
            return;
        }
        ModelState next = current.copy();
        AcceptorReply reply =
                deliver(next, acceptor, new AcceptorRequest.Phase2a(PaxosFixtures.T, ballots.get(ballot), proposal));
        if (reply instanceof AcceptorReply.Phase2b) {
            AcceptorId id = ACCEPTORS.acceptors().get(acceptor).id();
            to.add(next.withAcceptance(
                    next.tally.with(id, ballots.get(ballot), proposal), acceptor + ":" + ballots.get(ballot)));
        }
    }
}
