package io.assent.protocol.saga;

/**
 * Who intervened in a saga, why and when.
 *
 * @param at the time in epoch milliseconds
 */
public record OperatorAction(String by, String reason, long at) {

    /** Returns whether a later action is the same request sent again. */
    boolean isRepeatedBy(OperatorAction later) {
        return by.equals(later.by) && reason.equals(later.reason);
    }
}
