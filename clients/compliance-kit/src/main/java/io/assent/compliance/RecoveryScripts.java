package io.assent.compliance;

import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/** The steps of the scenarios that lose decisions or kill the service. */
final class RecoveryScripts {

    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration PAST_DEADLINE = Duration.ofSeconds(2);

    private RecoveryScripts() {}

    static void outage(Trial trial) {
        // On a busy machine, the deadline can pass before the vote. Each further attempt has twice the time.
        AtomicReference<Duration> timeout = new AtomicReference<>(SHORT_TIMEOUT);
        Transaction transaction = trial.await(
                "No transaction has committed before its deadline",
                () -> commitUnheard(trial.begin(timeout.getAndUpdate(time -> time.multipliedBy(2)))));
        Polling.pause(transaction.timeLeft().plus(PAST_DEADLINE));
        trial.log("the deadline has passed");
        trial.expectCounter(0);
        transaction.traffic().heal();
        transaction.expectReply("COMMIT", "ACK");
    }

    private static Optional<Transaction> commitUnheard(Transaction transaction) {
        transaction.traffic().drop("COMMIT");
        transaction.traffic().blockLookups();
        if (transaction.call().succeeded() && transaction.tryCommit()) {
            return Optional.of(transaction);
        }
        transaction.traffic().heal();
        transaction.abort();
        Polling.pause(transaction.timeLeft());
        return Optional.empty();
    }

    static void truncatedLookup(Trial trial) {
        Transaction transaction = trial.open();
        transaction.traffic().drop("COMMIT");
        transaction.prepare();
        transaction.traffic().truncateNextLookup();
        transaction.commit();
    }

    static void lostCommit(Trial trial) {
        Transaction transaction = trial.open();
        transaction.traffic().drop("COMMIT");
        transaction.commit();
    }

    static void lostAbort(Trial trial) {
        Transaction transaction = trial.open();
        transaction.traffic().drop("ABORT");
        transaction.prepare();
        transaction.abort();
    }

    static void abandonedBranch(Trial trial) {
        Transaction transaction = trial.open();
        transaction.traffic().drop("ABORT");
        transaction.abort();
    }

    static void killBeforePrepare(Trial trial) {
        Transaction transaction = trial.open();
        trial.restart();
        transaction.tryCommit();
    }

    static void killBetweenCalls(Trial trial) {
        Transaction transaction = trial.open();
        trial.restart();
        transaction.call();
        transaction.tryCommit();
    }

    static void killBeforeCommit(Trial trial) {
        restartInDoubt(trial, "COMMIT").commit();
    }

    static void killBeforeAbort(Trial trial) {
        restartInDoubt(trial, "ABORT").abort();
    }

    private static Transaction restartInDoubt(Trial trial, String lostDecision) {
        Transaction transaction = trial.open();
        transaction.traffic().drop(lostDecision);
        transaction.prepare();
        trial.restart();
        return transaction;
    }

    static void killAfterAck(Trial trial) {
        Transaction transaction = trial.open();
        transaction.commit();
        transaction.expectReply("COMMIT", "ACK");
        trial.restart();
        trial.expectCounter(Transaction.AMOUNT);
        transaction.expectReplyToDuplicate("COMMIT", "ACK");
    }
}
