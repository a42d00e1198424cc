/**
 * The leader-side state machine contract, and the events, phases and transition logic that all commit protocols share.
 */
@NullMarked
package io.assent.protocol.coordinator;

import org.jspecify.annotations.NullMarked;
