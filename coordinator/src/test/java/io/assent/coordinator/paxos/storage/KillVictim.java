package io.assent.coordinator.paxos.storage;

import io.assent.protocol.paxoscommit.AcceptorReply;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;

/**
 * The process that {@link AcceptorKillTest} kills. It writes votes, outcomes and floors in an endless loop. It prints a
 * line after each acknowledged vote, and one before it reports the outcomes up to a sequence number. Its arguments are
 * the directory and the first sequence number.
 */
final class KillVictim {

    private static final int IN_FLIGHT = 64;
    private static final int BEHIND = 500;
    private static final int BLOCK = 100;

    private final AcceptorStore store;
    private final Semaphore permits = new Semaphore(IN_FLIGHT);

    private KillVictim(AcceptorStore store) {
        this.store = store;
    }

    public static void main(String[] arguments) throws InterruptedException {
        KillVictim victim = new KillVictim(Stores.open(Path.of(arguments[0])));
        for (long sequence = Long.parseLong(arguments[1]); true; sequence++) {
            victim.vote(sequence);
            if (sequence % BLOCK == BLOCK - 1 && sequence > BEHIND + BLOCK) {
                victim.decide(sequence - BEHIND);
            }
        }
    }

    private void vote(long sequence) throws InterruptedException {
        permits.acquire();
        var _ = store.submit(Stores.vote(sequence)).thenAccept(reply -> {
            System.out.println((reply instanceof AcceptorReply.VotesAccepted ? "accepted " : "rejected ") + sequence);
            permits.release();
        });
    }

    /** The floor trails by a block, so that every kill leaves transactions that are learned but not forgotten. */
    private void decide(long last) {
        System.out.println("decided " + last);
        for (long i = last - BLOCK + 1; i <= last; i++) {
            var _ = store.submit(Stores.learned(i));
        }
        var _ = store.submit(Stores.forget(last - BLOCK));
    }
}
