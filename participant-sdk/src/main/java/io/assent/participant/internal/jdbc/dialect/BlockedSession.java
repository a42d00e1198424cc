package io.assent.participant.internal.jdbc.dialect;

import io.assent.protocol.TransactionId;
import org.jspecify.annotations.Nullable;

/**
 * A waiting database session and one of its blockers.
 *
 * @param prepared the blocker's transaction if it is a prepared branch, which has no session
 */
public record BlockedSession(
        String waiter, String blocker, @Nullable TransactionId prepared) {}
