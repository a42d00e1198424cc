/**
 * The state machine of sagas, and their layout in the rows of a group. {@link io.assent.protocol.saga.SagaTransition}
 * computes the next state, {@link io.assent.protocol.saga.Callbacks} derives the requests to participants, and
 * {@link io.assent.protocol.saga.SagaRows} turns a change into a log record. No transaction code depends on this
 * package.
 */
@NullMarked
package io.assent.protocol.saga;

import org.jspecify.annotations.NullMarked;
