package io.assent.participant.internal.http.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.tomakehurst.wiremock.client.WireMock;
import com.github.tomakehurst.wiremock.http.Fault;
import io.assent.participant.Deadline;
import io.assent.participant.OutcomeUnknownException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.protocol.SystemTest;
import io.assent.protocol.api.ClusterView;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.web.util.DisconnectedClientHelper;

/** Tests how a single request to a coordinator waits for its response. */
@SystemTest
class CoordinatorHttpTest extends InitiatorFixture {

    @Test
    void transactionCommitsWhileTheApplicationOccupiesTheCommonPool() throws InterruptedException {
        int workers = ForkJoinPool.getCommonPoolParallelism();
        CountDownLatch occupied = new CountDownLatch(workers);
        Semaphore released = new Semaphore(0);
        for (int i = 0; i < workers; i++) {
            ForkJoinPool.commonPool().execute(() -> {
                occupied.countDown();
                released.acquireUninterruptibly();
            });
        }
        try {
            occupied.await();
            template().execute(TransactionContext::id);
        } finally {
            released.release(workers);
        }

        assertThat(coordinator.requests()).containsExactly("begin", "commit");
    }

    @ParameterizedTest
    @EnumSource(names = {"EMPTY_RESPONSE", "CONNECTION_RESET_BY_PEER", "MALFORMED_RESPONSE_CHUNK"})
    void brokenConnectionIsNotMistakenForADisconnectedClient(Fault fault) {
        coordinator.onAnything(WireMock.aResponse().withFault(fault));

        assertThatThrownBy(() -> client.commit(StubCoordinator.TRANSACTION, List.of(), Deadline.in(Duration.ZERO)))
                .isInstanceOf(OutcomeUnknownException.class)
                .matches(failure -> !DisconnectedClientHelper.isClientDisconnectedException(failure));
    }

    @Test
    void stalledResponseBodyTimesOutAndClosesItsConnection() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            FutureTask<String> untilClosed = new FutureTask<>(() -> {
                try (Socket socket = server.accept()) {
                    socket.getInputStream().skipNBytes(1);
                    socket.getOutputStream().write("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n{".getBytes(UTF_8));
                    return new String(socket.getInputStream().readAllBytes(), UTF_8);
                }
            });
            Thread.startVirtualThread(untilClosed);
            CoordinatorHttp impatient = new CoordinatorHttp(ClientSecurity.of(null), TIMEOUT, Duration.ofSeconds(3));
            URI url = URI.create("http://127.0.0.1:" + server.getLocalPort());

            assertThatThrownBy(() -> impatient.get(url, "/v1/cluster", ClusterView.class))
                    .isInstanceOf(NoResponseException.class)
                    .hasMessageContaining("timed out");

            assertThat(untilClosed).succeedsWithin(TIMEOUT).asString().contains("/v1/cluster");
        }
    }
}
