package io.assent.system.transport;

/** The request of a call to a {@link Wallet}, as both transports carry it. */
record Order(Operation operation, int account) {

    /** What the wallet does. Each operation that writes takes 10 from the account. */
    enum Operation {
        /** Writes in a branch. */
        DEBIT,
        /** Writes in a branch, and fails. */
        DECLINE,
        /** Writes in a method that has only {@code @Transactional}. */
        DEBIT_WITHOUT_BRANCH,
        /** Writes in a branch if the call has a transaction, and otherwise locally. */
        DEBIT_IN_ANY_CASE,
        /** Writes in a branch, and waits to be released. */
        DEBIT_AND_WAIT,
        /** Is unavailable at the account's first call, and then writes in a branch. */
        DEBIT_AT_SECOND_ATTEMPT,
        /** Writes in a branch, and makes the same debit in the ledger. */
        DEBIT_WITH_LEDGER_OVER_HTTP,
        DEBIT_WITH_LEDGER_OVER_GRPC,
        /** Writes in a saga step. */
        RESERVE,
        /** Writes in a saga step, and waits to be released at the account's first call. */
        RESERVE_AND_WAIT,
        /** Reads in a branch. */
        READ,
        /** Only waits to be released. */
        WAIT
    }

    static Order parse(String text) {
        String[] parts = text.split("-", 2);
        return new Order(Operation.valueOf(parts[0]), Integer.parseInt(parts[1]));
    }

    @Override
    public String toString() {
        return operation + "-" + account;
    }
}
