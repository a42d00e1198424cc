package io.assent.cli.prepared;

/** The outcome of a prepared branch, or the reason why it has none. */
enum Verdict {
    COMMITTED("The branch must commit. Add --complete to commit it."),
    ABORTED("The branch must roll back. Add --complete to roll it back."),
    PENDING("The coordinators report no outcome yet. Repeat the command after the transaction's deadline, or after"
            + " \"assent transactions abort ID --reason TEXT\". If that fails, check \"assent status\"."),
    EXPIRED("The coordinators were restored, or their retention has passed, so you must decide. Once the databases of"
            + " all services are named, use --commit ID if one of them has committed, and otherwise --roll-back ID. The"
            + " runbook has the exception for an optional call that has failed."),
    RESOLVED(
            "An operator has resolved the branch, so its work may have been applied manually. \"assent transactions show"
                    + " ID\" has the reason. Check the data. Use --roll-back ID if the work is already there or is unwanted, and"
                    + " otherwise --commit ID."),
    FOREIGN("Another cluster began the transaction, so the branch is left alone. Name that cluster in --endpoints. Only"
            + " if it is permanently gone, add --cluster-lost to treat the transaction as expired.");

    private final String advice;

    Verdict(String advice) {
        this.advice = advice;
    }

    String advice() {
        return advice;
    }

    boolean isFinal() {
        return this == COMMITTED || this == ABORTED;
    }
}
