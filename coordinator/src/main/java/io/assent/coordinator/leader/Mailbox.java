package io.assent.coordinator.leader;

import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Queues the requests and notifications for a group's event loop.
 *
 * <p>The request queue is bounded. Requests that finish transactions overflow into a reserved queue, so that new work
 * cannot crowd out work that holds locks. The notification queue needs no limit, because the batches and messages in
 * flight bound it.
 */
final class Mailbox {

    private static final int MAX_REQUESTS_PER_ITERATION = 512;

    private final Queue<Request> requests;
    private final Queue<Request> reservedRequests;
    private final Queue<Notification> notifications = new ConcurrentLinkedQueue<>();
    private volatile @Nullable Thread parkedThread;
    private volatile @Nullable Thread loopThread;

    Mailbox(RuntimeLimits limits) {
        requests = new ArrayBlockingQueue<>(limits.requests());
        reservedRequests = new ArrayBlockingQueue<>(limits.commitRequests());
    }

    /** Queues a request, or completes it with {@code OVERLOADED} if there is no capacity. */
    void offer(Request request) {
        boolean finishesTransaction = request instanceof Request.EndPause
                || (request instanceof Request.OfTransaction && !(request instanceof Request.Enlist));
        if (requests.offer(request) || (finishesTransaction && reservedRequests.offer(request))) {
            wake();
        } else {
            request.response().complete(LeaderResponse.Plain.OVERLOADED);
        }
    }

    void post(Notification notification) {
        notifications.add(notification);
        wake();
    }

    private void wake() {
        Thread thread = parkedThread;
        if (thread != null) {
            LockSupport.unpark(thread);
        }
    }

    /** Wakes the event loop so that it notices the shutdown. */
    void wakeUp() {
        LockSupport.unpark(loopThread);
    }

    /** Blocks until an event is queued or the timeout elapses. Returns false if it did not have to block. */
    boolean await(long millis) {
        Thread self = Thread.currentThread();
        loopThread = self;
        parkedThread = self;
        // Check only after setting `parkedThread`: a producer that posts later sees the field and unparks this thread.
        boolean idle = isEmpty() && millis > 0;
        if (idle) {
            LockSupport.parkNanos(this, TimeUnit.MILLISECONDS.toNanos(millis));
        }
        parkedThread = null;
        return idle;
    }

    boolean isEmpty() {
        return requests.isEmpty() && reservedRequests.isEmpty() && notifications.isEmpty();
    }

    /** Passes all queued notifications, and then a limited number of requests, to the consumers. */
    void drain(Consumer<Notification> notificationHandler, Consumer<Request> requestHandler) {
        Notification notification = notifications.poll();
        while (notification != null) {
            notificationHandler.accept(notification);
            notification = notifications.poll();
        }
        drain(reservedRequests, requestHandler);
        drain(requests, requestHandler);
    }

    private static void drain(Queue<Request> queue, Consumer<Request> handler) {
        for (int i = 0; i < MAX_REQUESTS_PER_ITERATION; i++) {
            Request request = queue.poll();
            if (request == null) {
                return;
            }
            handler.accept(request);
        }
    }
}
