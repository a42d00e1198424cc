package io.assent.compliance;

import java.util.Locale;
import java.util.function.Consumer;

/** The scenarios, each with its rule and the usual remedy. Those that wait longest come first in their stage. */
public enum Scenario {
    COMMIT(
            Stage.FIRST,
            MessageScripts::commit,
            "Work is invisible until COMMIT, and committed before the ACK.",
            "Enlist and report the branch, prepare it on PREPARE, and commit it before you reply to COMMIT."),
    OUTAGE(
            Stage.CONCURRENT,
            RecoveryScripts::outage,
            "A prepared branch stays prepared while no coordinator responds, even past its deadline.",
            "After a YES vote, cancel the deadline. Retry a failed lookup instead of assuming an outcome."),
    TRUNCATED_LOOKUP(
            Stage.CONCURRENT,
            RecoveryScripts::truncatedLookup,
            "Recovery continues after a truncated lookup response.",
            "Treat any failure of a lookup as no response, and retry it."),
    LOST_COMMIT(
            Stage.CONCURRENT,
            RecoveryScripts::lostCommit,
            "A prepared branch commits even if every COMMIT is lost.",
            "Look up the outcomes of prepared branches periodically, and commit on COMMITTED."),
    LOST_ABORT(
            Stage.CONCURRENT,
            RecoveryScripts::lostAbort,
            "A prepared branch rolls back even if every ABORT is lost.",
            "Look up the outcomes of prepared branches periodically, and roll back on ABORTED."),
    ABANDONED_BRANCH(
            Stage.CONCURRENT,
            RecoveryScripts::abandonedBranch,
            "A branch that has not voted rolls back even if every ABORT is lost.",
            "Also look up the outcomes of open branches, and roll back on ABORTED."),
    PAXOS_COMMIT(
            Stage.CONCURRENT,
            MessageScripts::paxosCommit,
            "A branch commits in a PAXOS_COMMIT transaction.",
            "Handle its messages as in TWO_PHASE. If you report protocols, include PAXOS_COMMIT."),
    SINGLE_BRANCH(
            Stage.CONCURRENT,
            MessageScripts::singleBranch,
            "The only branch of a transaction commits, in one phase if it reports one-phase.",
            "Reply to COMMIT_ONE_PHASE with OUTCOME, or remove one-phase from Assent-Branch."),
    ABORT(
            Stage.CONCURRENT,
            MessageScripts::abort,
            "ABORT rolls back a branch that has not voted, and each ABORT is acknowledged.",
            "Keep the work uncommitted. On ABORT, roll it back, record the abort and reply ACK."),
    ABORT_AFTER_VOTE(
            Stage.CONCURRENT,
            MessageScripts::abortAfterVote,
            "ABORT rolls back a prepared branch, and each ABORT is acknowledged.",
            "Roll back the prepared transaction, record the abort and reply ACK."),
    DUPLICATE_MESSAGES(
            Stage.CONCURRENT,
            MessageScripts::duplicateMessages,
            "A duplicate PREPARE or COMMIT has the same reply and no further effect.",
            "Derive each reply from the stored state, and record the commit atomically with the work."),
    DELAYED_PREPARE(
            Stage.CONCURRENT,
            MessageScripts::delayedPrepare,
            "A PREPARE that arrives after ABORT does not revive the branch.",
            "Record the abort before you acknowledge it, and vote NO if that record exists."),
    UNKNOWN_COMMIT(
            Stage.CONCURRENT,
            MessageScripts::unknownCommit,
            "COMMIT for an unknown branch is never acknowledged.",
            "Reply ACK only if your record shows the commit. Otherwise omit the reply or send HEURISTIC."),
    WRONG_SECRET(
            Stage.CONCURRENT,
            MessageScripts::wrongSecret,
            "A message with a wrong or missing secret has no effect.",
            "Compare the bearer token with ASSENT_SECURITY_SECRET first, and respond with 401 if it differs."),
    MALFORMED_ID(
            Stage.CONCURRENT,
            CallScripts::malformedId,
            "A call with a missing or malformed transaction ID is rejected with a 4xx status.",
            "Match all of Assent-Transaction against [0-9a-v]{40} before you use it."),
    CALL_AFTER_VOTE(
            Stage.CONCURRENT,
            CallScripts::callAfterVote,
            "A call for a prepared branch is rejected and has no effect.",
            "Check the branch's state before the work, and respond with 409 branch-prepared."),
    CALL_AFTER_COMMIT(
            Stage.CONCURRENT,
            CallScripts::callAfterCommit,
            "A call for a committed branch is rejected and has no effect.",
            "Keep a record of each commit, and respond with 409 transaction-over if it exists."),
    CALL_AFTER_ABORT(
            Stage.CONCURRENT,
            CallScripts::callAfterAbort,
            "A call for an aborted branch is rejected and has no effect.",
            "Keep a record of each abort, and respond with 409 transaction-over if it exists."),
    SECOND_CALL(
            Stage.CONCURRENT,
            CallScripts::secondCall,
            "Two calls commit together, or the second is rejected, or the transaction aborts.",
            "Run all calls of a transaction in one branch, or reject the second with 409 branch-prepared."),
    CALL_LOOP(
            Stage.CONCURRENT,
            CallScripts::callLoop,
            "A loop of successful calls commits, and a client that holds its branch accepts them all.",
            "Run each call on the connection of the branch, keep its token, and count the call."),
    FAILED_LATER_CALL(
            Stage.CONCURRENT,
            CallScripts::failedLaterCall,
            "After a failed optional call, exactly the earlier calls commit, or the transaction aborts.",
            "Roll back to a savepoint that precedes the call. Only a participant that is no holder may vote NO instead."),
    DUPLICATE_CALL(
            Stage.CONCURRENT,
            CallScripts::duplicateCall,
            "A duplicated call does not commit twice.",
            "Count the calls of each branch, and vote NO if PREPARE has another count."),
    FAILED_CALL(
            Stage.CONCURRENT,
            CallScripts::failedCall,
            "The work of a failed call never commits.",
            "If the handler fails, roll back, respond with an error, and report any branch with vote=no."),
    CAUGHT_ERROR(
            Stage.CONCURRENT,
            CallScripts::caughtError,
            "A caught SQL error does not let the transaction commit without the work.",
            "Verify that the branch is prepared before you vote YES. PostgreSQL can roll it back silently."),
    STRAY_COMMIT(
            Stage.CONCURRENT,
            CallScripts::strayCommit,
            "Application code cannot commit a branch by itself.",
            "Reject a commit on the branch's connection, with a wrapper or a deferred trigger."),
    LOST_HEADER(
            Stage.CONCURRENT,
            CallScripts::lostHeader,
            "The transaction aborts if a gateway drops Assent-Branch.",
            "Enlist the branch at the coordinator before you respond to the call."),
    CACHED_RESPONSE(
            Stage.CONCURRENT,
            CallScripts::cachedResponse,
            "A response with a branch names its transaction and forbids caching.",
            "Add the parameter transaction to the last item of Assent-Branch, and send Cache-Control: no-store."),
    FAILED_ENLIST(
            Stage.CONCURRENT,
            CallScripts::failedEnlist,
            "A call fails if its branch cannot enlist.",
            "Check the status of the enlist request. Unless it is 2xx, roll back and respond with an error."),
    CONTENTION(
            Stage.ALONE,
            CallScripts::contention,
            "A branch completes while more callers wait for its lock than the service has connections.",
            "Reserve separate connections and threads for completion and recovery."),
    KILL_BEFORE_PREPARE(
            Stage.RESTART,
            RecoveryScripts::killBeforePrepare,
            "After a kill, a branch votes YES only if its work has survived.",
            "Vote NO for an unknown branch, and if the token or the call count of PREPARE differs."),
    KILL_BETWEEN_CALLS(
            Stage.RESTART,
            RecoveryScripts::killBetweenCalls,
            "A kill between two calls does not commit only the second.",
            "Report a new token for each live branch, and check the token and the call count of PREPARE."),
    KILL_BEFORE_COMMIT(
            Stage.RESTART,
            RecoveryScripts::killBeforeCommit,
            "A prepared branch survives a kill, and commits without receiving COMMIT.",
            "Prepare durably before you vote. At startup, find the prepared branches and look them up."),
    KILL_BEFORE_ABORT(
            Stage.RESTART,
            RecoveryScripts::killBeforeAbort,
            "A prepared branch rolls back after a kill, without receiving ABORT.",
            "At startup, find the prepared branches and look them up. Never assume an outcome."),
    KILL_AFTER_ACK(
            Stage.RESTART,
            RecoveryScripts::killAfterAck,
            "An acknowledged commit and its record survive a kill.",
            "Make the work and the record of its commit durable before you reply ACK.");

    /** A set of scenarios that can run concurrently. */
    enum Stage {
        /** Shows that the service works at all. */
        FIRST,
        CONCURRENT,
        /** Takes all of the service's connections. */
        ALONE,
        /** Shares one restart of the service. */
        RESTART
    }

    private final Stage stage;

    @SuppressWarnings("ImmutableEnumChecker") // Each script is a static method.
    private final Consumer<Trial> script;

    private final String rule;
    private final String remedy;

    Scenario(Stage stage, Consumer<Trial> script, String rule, String remedy) {
        this.stage = stage;
        this.script = script;
        this.rule = rule;
        this.remedy = remedy;
    }

    Stage stage() {
        return stage;
    }

    void play(Trial trial) {
        script.accept(trial);
    }

    String rule() {
        return rule;
    }

    String remedy() {
        return remedy;
    }

    /** Returns the name on the command line and in reports. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
