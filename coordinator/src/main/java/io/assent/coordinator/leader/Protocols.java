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

    private final Map<Protocol, CommitProtocol> byProtocol = new EnumMap<>(Protocol.class);
    private long nextTaskAt;

    /** A protocol whose decision is a log record, and which therefore needs only its two role factories. */
    private record LogBasedProtocol(
            Function<Origin, Step> beginFactory, BiFunction<OpenTransaction, Origin, Step> adoptFactory)
            implements CommitProtocol {
        @Override
        public Step begin(Origin origin) {
            return beginFactory.apply(origin);
        }

        @Override
        public Step adopt(OpenTransaction open, Origin origin) {
            return adoptFactory.apply(open, origin);
        }
    }

    Protocols(CommitProtocol paxosCommit) {
        for (Protocol protocol : Protocol.values()) {
            CommitProtocol implementation = switch (protocol) {
                case TWO_PHASE -> new LogBasedProtocol(TwoPhaseCoordinator::begin, TwoPhaseCoordinator::takeOver);
                case THREE_PHASE -> new LogBasedProtocol(ThreePhaseCoordinator::begin, ThreePhaseCoordinator::takeOver);
                case PAXOS_COMMIT -> paxosCommit;
            };
            byProtocol.put(protocol, implementation);
        }
    }

    CommitProtocol of(Protocol protocol) {
        return Objects.requireNonNull(byProtocol.get(protocol));
    }

    void runDueTasks(long now) {
        nextTaskAt = Long.MAX_VALUE;
        byProtocol.values().forEach(protocol -> nextTaskAt = Math.min(nextTaskAt, protocol.runDueTasks(now)));
    }

    long nextTaskAt() {
        return nextTaskAt;
    }

    /** Returns the furthest retention horizon that all protocols allow. */
    Horizon limitHorizon(Horizon target, long now) {
        Horizon allowed = target;
        for (CommitProtocol protocol : byProtocol.values()) {
            allowed = protocol.limitHorizon(allowed, now);
        }
        return allowed;
    }

    void retire() {
        byProtocol.values().forEach(CommitProtocol::retire);
    }
}
