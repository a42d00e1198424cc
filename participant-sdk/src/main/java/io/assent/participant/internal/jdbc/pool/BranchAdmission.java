package io.assent.participant.internal.jdbc.pool;

import io.assent.protocol.AbortReason;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Decides which branch gets the next connection, so that the pools of services that call each other do not deadlock.
 *
 * <p>A transaction keeps the connections of its branches while it opens another branch. If service A's pool is full of
 * transactions that wait for service B, and B's pool of transactions that wait for A, none of them can continue. Two
 * rules prevent that:
 *
 * <ul>
 *   <li>The transaction with the most other branches is served first.
 *   <li>A transaction may exceed the pool's limit by one connection for each of its other branches, but by at most
 *       {@value #RESERVE}.
 * </ul>
 *
 * <p>A transaction that opens up to three branches in sequence therefore waits only for transactions that already have
 * more branches. Deadlock detection covers transactions that open more than three, or open them concurrently.
 *
 * <p>The queue has one entry for each waiting thread. This class is thread-safe.
 */
public final class BranchAdmission {

    /** The most connections by which branches can exceed the limit. */
    static final int RESERVE = 2;

    /**
     * A thread's wait for a connection.
     *
     * @param number the order of arrival
     * @param result completes with empty when the permit is granted, or with the reason why the wait was cancelled
     */
    private record Request(BranchPermit permit, long number, CompletableFuture<Optional<AbortReason>> result) {}

    private final int limit;
    private final Set<BranchPermit> granted = new LinkedHashSet<>();
    private final NavigableSet<Request> queue = new TreeSet<>(
            Comparator.<Request>comparingInt(request -> -request.permit().otherBranches())
                    .thenComparingLong(Request::number));
    private long requests;

    BranchAdmission(int limit) {
        this.limit = limit;
    }

    /** Waits until the permit is granted, which entitles its branch to a connection. */
    void acquire(BranchPermit permit, Duration timeout) throws SQLException {
        Request request = enqueue(permit);
        // Lets the deadlock detector cancel this wait, which it sees only if waitingHolders() lists the permit.
        permit.begin(reason -> request.result().complete(Optional.of(reason)));
        boolean acquired = false;
        try {
            Optional<AbortReason> cancelled = request.result().get(timeout.toNanos(), TimeUnit.NANOSECONDS);
            if (cancelled.isPresent()) {
                throw new SQLTransientConnectionException(cancelled.get().message());
            }
            acquired = true;
        } catch (TimeoutException | ExecutionException e) {
            throw new SQLTransientConnectionException(
                    "All " + limit + " connections for branches are in use (assent.participant.connections)", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new SQLTransientConnectionException("Interrupted while waiting for a connection for a branch", e);
        } finally {
            permit.end();
            if (!acquired) {
                withdraw(request);
            }
        }
    }

    private synchronized Request enqueue(BranchPermit permit) {
        Request request = new Request(permit, requests++, new CompletableFuture<>());
        queue.add(request);
        grantNext();
        return request;
    }

    private synchronized void withdraw(Request request) {
        queue.remove(request);
        release(request.permit());
    }

    synchronized void release(BranchPermit permit) {
        granted.remove(permit);
        grantNext();
    }

    private void grantNext() {
        while (!queue.isEmpty() && hasRoomFor(queue.getFirst().permit())) {
            Request next = queue.removeFirst();
            granted.add(next.permit());
            next.result().complete(Optional.empty());
        }
    }

    private boolean hasRoomFor(BranchPermit permit) {
        return granted.size() < limit + Math.min(RESERVE, permit.otherBranches());
    }

    public synchronized List<BranchPermit> granted() {
        return List.copyOf(granted);
    }

    /** Returns the waiting branches whose transactions may have other branches, and so can be in a deadlock. */
    public synchronized List<BranchPermit> waitingHolders() {
        return queue.stream()
                .map(Request::permit)
                .filter(BranchPermit::mayHaveOtherBranches)
                .toList();
    }
}
