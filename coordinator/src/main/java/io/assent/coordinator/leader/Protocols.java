package io.assent.coordinator.leader;

import io.assent.protocol.Protocol;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.threephase.ThreePhaseCoordinator;
import io.assent.protocol.twophase.TwoPhaseCoordinator;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Holds a leader's {@link CommitProtocol} for each protocol and forwards lifecycle calls to all of them. */
final class Protocols {

    private final Map<Protocol, CommitProtocol> all = new EnumMap<>(Protocol.class);
    private long nextWork;

    /** A protocol whose decision is a log record, and which therefore needs only its two role factories. */
    private record OfLog(Function<Origin, Step> birth, BiFunction<OpenTransaction, Origin, Step> nextTerm)
            implements CommitProtocol {
        @Override
        public Step begin(Origin origin) {
            return birth.apply(origin);
        }

        @Override
        public Step takeOver(OpenTransaction found, Origin origin) {
            return nextTerm.apply(found, origin);
        }
    }

    Protocols(CommitProtocol paxosCommit) {
        for (Protocol protocol : Protocol.values()) {
            CommitProtocol driven = switch (protocol) {
                case TWO_PHASE -> new OfLog(TwoPhaseCoordinator::begin, TwoPhaseCoordinator::takeOver);
                case THREE_PHASE -> new OfLog(ThreePhaseCoordinator::begin, ThreePhaseCoordinator::takeOver);
                case PAXOS_COMMIT -> paxosCommit;
            };
            all.put(protocol, driven);
        }
    }

    CommitProtocol of(Protocol protocol) {
        return Objects.requireNonNull(all.get(protocol));
    }

    void work(long now) {
        nextWork = Long.MAX_VALUE;
        all.values().forEach(protocol -> nextWork = Math.min(nextWork, protocol.work(now)));
    }

    long nextWork() {
        return nextWork;
    }

    /** Returns the furthest retention horizon that all protocols allow. */
    Horizon forget(Horizon wanted, long now) {
        Horizon allowed = wanted;
        for (CommitProtocol protocol : all.values()) {
            allowed = protocol.forget(allowed, now);
        }
        return allowed;
    }

    void retire() {
        all.values().forEach(CommitProtocol::retire);
    }
}
