package io.assent.participant.internal.http.propagation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.Branch;
import io.assent.participant.BranchOutside;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.protocol.api.Headers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.mock.http.client.MockClientHttpRequest;
import org.springframework.mock.http.client.MockClientHttpResponse;

/** Tests requests from a thread that lacks its method's transaction. */
@ExtendWith(OutputCaptureExtension.class)
class UnpropagatedCallsTest {

    private final PropagationInterceptor interceptor = new PropagationInterceptor(List.of(), () -> true);

    private boolean sendsMarkedRequest() {
        MockClientHttpRequest request = new MockClientHttpRequest();
        try {
            interceptor
                    .intercept(request, new byte[0], (sent, body) -> new MockClientHttpResponse())
                    .close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return request.getHeaders().get(Headers.UNPROPAGATED) != null;
    }

    @DistributedTransactional
    boolean order() {
        return CompletableFuture.supplyAsync(() -> sendsMarkedRequest(), Thread::startVirtualThread)
                .join();
    }

    @DistributedTransactional
    boolean audit() {
        return CompletableFuture.supplyAsync(
                        () -> {
                            TransactionContext.Scope independent = TransactionContext.suspend();
                            try (independent) {
                                return sendsMarkedRequest();
                            }
                        },
                        Thread::startVirtualThread)
                .join();
    }

    @DistributedTransactional
    CompletableFuture<Boolean> notifyLater() {
        return CompletableFuture.supplyAsync(() -> sendsMarkedRequest(), Thread::startVirtualThread);
    }

    @Branch(outside = BranchOutside.LOCAL)
    boolean reserve() {
        return CompletableFuture.supplyAsync(() -> sendsMarkedRequest(), Thread::startVirtualThread)
                .join();
    }

    boolean report() {
        return CompletableFuture.supplyAsync(() -> sendsMarkedRequest(), Thread::startVirtualThread)
                .join();
    }

    @Test
    void marksEveryRequestThatATransactionalMethodAwaitsAndWarnsOnce(CapturedOutput output) {
        assertThat(List.of(report(), audit(), order(), order())).containsExactly(false, false, true, true);
        assertThat(output.getAll()).containsOnlyOnce("sends a request without").contains("lambda$order$");
    }

    @Test
    void onlyWarnsIfNobodyAwaitsTheRequestOrTheMethodMayBeLocal(CapturedOutput output) {
        assertThat(List.of(notifyLater().join(), reserve())).containsOnly(false);
        assertThat(output.getAll()).contains("lambda$notifyLater$", "lambda$reserve$");
    }
}
