package io.assent.coordinator.paxos.storage;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/**
 * The process that {@link AcceptorKillTest} kills. It writes votes, outcomes and floors in an endless loop, and prints
 * a line for each acknowledged vote. Its arguments are the directory and the first sequence number.
 */
final class KillVictim {

    private static final int IN_FLIGHT = 64;
    private static final int BEHIND = 500;

    private final AcceptorStore store;
    private final Semaphore permits = new Semaphore(IN_FLIGHT);
    private final Deque<CompletableFuture<?>> sent = new ArrayDeque<>();

    private KillVictim(AcceptorStore store) {
        this.store = store;
    }

    public static void main(String[] arguments) throws InterruptedException {
        KillVictim victim = new KillVictim(Stores.open(Path.of(arguments[0])));
        for (long sequence = Long.parseLong(arguments[1]); true; sequence++) {
            victim.vote(sequence);
            if (sequence % 100 == 99 && sequence > BEHIND) {
                victim.forget(sequence - BEHIND);
            }
        }
    }

    private void vote(long sequence) throws InterruptedException {
        permits.acquire();
        send(store.submit(Stores.vote(sequence)).thenAccept(reply -> {
            // Only the store's writer thread prints.
            System.out.println(sequence);
            permits.release();
        }));
    }

    private void forget(long last) {
        for (long i = last - 99; i <= last; i++) {
            send(store.submit(Stores.learned(i)));
        }
        send(store.submit(Stores.forget(last)));
    }

    private void send(CompletableFuture<?> future) {
        sent.add(future);
        while (sent.size() > IN_FLIGHT) {
            sent.remove();
        }
    }
}
