package io.assent.coordinator.saga.api;

import io.assent.coordinator.saga.SagaLeader;
import io.assent.protocol.saga.Saga;
import io.assent.protocol.saga.SagaPhase;
import java.util.Optional;
import java.util.stream.Stream;

/** Why a saga needs an operator. */
enum SagaAttention {
    /** A step has failed permanently. */
    FAILED,
    /** The saga was active in a restored backup. */
    HELD,
    /** Callbacks have been due for longer than {@code assent.lra.stuck-after}. */
    STUCK;

    /** Returns whether this reason applies to a saga. */
    boolean appliesTo(Saga saga, SagaLeader leader) {
        return switch (this) {
            case FAILED -> saga.phase() == SagaPhase.FAILED;
            case HELD -> saga.isHeld(leader.incarnation());
            case STUCK -> saga.phase() == SagaPhase.ENDING && saga.stamp().since() <= leader.stuckSince();
        };
    }

    /** Returns the first reason that applies to a saga, if any. */
    static Optional<SagaAttention> of(Saga saga, SagaLeader leader) {
        return Stream.of(values())
                .filter(reason -> reason.appliesTo(saga, leader))
                .findFirst();
    }
}
