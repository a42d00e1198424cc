package io.assent.participant.initiator;

/** Determines how a method treats an existing distributed transaction. The names match Spring's own enum. */
public enum Propagation {
    /** Joins the transaction of the current thread or request, or begins one if there is none. */
    REQUIRED,
    /** Always begins a new transaction. An existing transaction is suspended and is not affected. */
    REQUIRES_NEW,
    /** Joins the transaction of the current thread or request, and fails if there is none. */
    MANDATORY
}
