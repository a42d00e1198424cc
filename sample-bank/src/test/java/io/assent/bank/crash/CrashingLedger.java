package io.assent.bank.crash;

import io.assent.participant.internal.resource.Ledger;
import io.assent.protocol.CrashPoints;
import io.assent.protocol.TransactionId;
import java.util.List;

/** A ledger with crash points before and after it records an incarnation or a horizon. */
final class CrashingLedger implements Ledger {

    private final Ledger ledger;
    private final CrashPoints points;

    CrashingLedger(Ledger ledger, CrashPoints points) {
        this.ledger = ledger;
        this.points = points;
    }

    @Override
    public boolean knows(TransactionId transaction) {
        return ledger.knows(transaction);
    }

    @Override
    public boolean learn(String incarnation) {
        return points.around("learn", () -> ledger.learn(incarnation));
    }

    @Override
    public boolean isForgotten(TransactionId transaction) {
        return ledger.isForgotten(transaction);
    }

    @Override
    public boolean advance(String horizon) {
        return points.around("advance", () -> ledger.advance(horizon));
    }

    @Override
    public String databaseId() {
        return ledger.databaseId();
    }

    @Override
    public void addLateCommit(TransactionId transaction) {
        ledger.addLateCommit(transaction);
    }

    @Override
    public List<TransactionId> lateCommits() {
        return ledger.lateCommits();
    }

    @Override
    public void reloadLateCommits() {
        ledger.reloadLateCommits();
    }

    @Override
    public void removeLateCommit(TransactionId transaction) {
        ledger.removeLateCommit(transaction);
    }
}
