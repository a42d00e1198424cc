package io.assent.coordinator.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that waiting requests retry when they are woken. The pause between retries is too long to end in a test. */
@Timeout(120)
class BoundedWaitTest {

    private final BoundedWait wait = new BoundedWait(Duration.ofHours(2), Duration.ofHours(1), 1);
    private final AtomicInteger attempts = new AtomicInteger();

    @Test
    void aWaiterRetriesOnceForEachWakeUp() throws InterruptedException {
        Thread waiter = Thread.startVirtualThread(() -> wait.holds(() -> attempts.incrementAndGet() == 3));

        for (int made : new int[] {1, 2}) {
            await().atMost(Duration.ofMinutes(1))
                    .until(() -> attempts.get() == made && waiter.getState() == Thread.State.TIMED_WAITING);
            wait.wakeAll();
        }

        waiter.join();
        assertThat(attempts).hasValue(3);
    }

    @Test
    void aWakeUpDuringAnAttemptIsNotLost() {
        assertThat(wait.holds(() -> {
                    wait.wakeAll();
                    return attempts.incrementAndGet() == 3;
                }))
                .isTrue();
    }
}
