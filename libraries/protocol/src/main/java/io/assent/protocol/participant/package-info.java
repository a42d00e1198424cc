/**
 * The participant's state machine: a pure function that defines how one branch reacts to work, protocol messages,
 * outcomes and restarts.
 */
@NullMarked
package io.assent.protocol.participant;

import org.jspecify.annotations.NullMarked;
