package io.assent.participant.internal.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.initiator.DistributedTransactional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests the warning about a request from a thread that lacks its method's transaction. */
@ExtendWith(OutputCaptureExtension.class)
class UnpropagatedCallsTest {

    private final UnpropagatedCalls calls = new UnpropagatedCalls();

    @DistributedTransactional
    void order() {
        CompletableFuture.runAsync(() -> calls.check(), Thread::startVirtualThread)
                .join();
    }

    void report() {
        CompletableFuture.runAsync(() -> calls.check(), Thread::startVirtualThread)
                .join();
    }

    @Test
    void warnsOnceAboutTheLambdaOfATransactionalMethod(CapturedOutput output) {
        report();
        order();
        order();

        assertThat(output.getAll()).containsOnlyOnce("sends a request without").contains("lambda$order$");
    }
}
