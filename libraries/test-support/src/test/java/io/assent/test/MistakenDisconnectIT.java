package io.assent.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.Branch;
import io.assent.participant.BranchOutside;
import io.assent.participant.CoordinatorUnavailableException;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.SystemTest;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.context.request.async.AsyncRequestNotUsableException;

/**
 * Tests the response to an exception that Spring MVC would mistake for a disconnected client. {@link BrokenConnectionIT}
 * provokes such exceptions with real connections.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@ExtendWith(OutputCaptureExtension.class)
@SystemTest
class MistakenDisconnectIT {

    private final SalesService service = new SalesService(
            "disconnects", TestCoordinator.shared().url(), List.of(Work.class, Routes.class, Handled.class));

    static class Work {

        @Branch(outside = BranchOutside.LOCAL)
        void branch(Callable<?> work) throws Exception {
            work.call();
        }

        @Saga
        void saga(Callable<?> work) throws Exception {
            work.call();
        }

        @SagaStep("fail")
        void step(String item) throws IOException {
            throw new EOFException(item);
        }

        @Compensate("fail")
        void undo(String item) {}
    }

    @RestController
    static class Routes {

        private final DistributedTransactionTemplate template;
        private final Work work;
        private final Sagas sagas;

        Routes(DistributedTransactionTemplate template, Work work, Sagas sagas) {
            this.template = template;
            this.work = work;
            this.sagas = sagas;
        }

        @PostMapping("/fail/transaction")
        String transaction() {
            return template.execute(transaction -> outside());
        }

        @PostMapping("/fail/message")
        String message() {
            return template.execute(transaction -> {
                throw new IllegalStateException("Broken pipe");
            });
        }

        @PostMapping("/fail/subscriber")
        void subscriber() throws Exception {
            work.branch(() -> {
                throw new AsyncRequestNotUsableException("Another client has disconnected");
            });
        }

        @PostMapping("/fail/local")
        void local() throws Exception {
            work.branch(this::outside);
        }

        @PostMapping("/fail/saga")
        void saga() throws Exception {
            work.saga(this::outside);
        }

        @PostMapping("/fail/step")
        void step() {
            String saga = sagas.start("steps", Duration.ofMinutes(5));
            try {
                sagas.run(saga, () -> {
                    try {
                        work.step("book");
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                });
            } finally {
                sagas.cancel(saga);
            }
        }

        @PostMapping("/fail/sdk")
        void sdk() {
            throw new CoordinatorUnavailableException("No coordinator responded", new EOFException());
        }

        @PostMapping("/fail/callable")
        Callable<String> callable() {
            return this::transaction;
        }

        @PostMapping("/fail/future")
        CompletableFuture<String> future() {
            return CompletableFuture.supplyAsync(this::transaction, Thread::startVirtualThread);
        }

        @PostMapping("/fail/created")
        String created(HttpServletResponse response) {
            response.setStatus(HttpServletResponse.SC_CREATED);
            response.setContentType("text/plain");
            return transaction();
        }

        @PostMapping("/fail/streaming")
        void streaming(HttpServletResponse response) throws IOException {
            response.flushBuffer();
            transaction();
        }

        @PostMapping("/fail/outside")
        String outside() {
            throw new UncheckedIOException(new EOFException("The other server has closed the connection"));
        }
    }

    @RestController
    static class Handled {

        private final Routes routes;

        Handled(Routes routes) {
            this.routes = routes;
        }

        @PostMapping("/handled")
        String fail() {
            return routes.transaction();
        }

        @ExceptionHandler
        ResponseEntity<String> handle(IOException failure, HttpServletRequest request) throws IOException {
            return switch (request.getQueryString()) {
                case "status" -> ResponseEntity.status(HttpStatus.BAD_GATEWAY).build();
                case "body" -> ResponseEntity.ok("The sale has failed");
                case "nothing" -> ResponseEntity.ok().build();
                default -> throw failure;
            };
        }
    }

    @AfterAll
    void stop() {
        service.close();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "transaction",
                "message",
                "subscriber",
                "local",
                "saga",
                "step",
                "sdk",
                "callable",
                "future",
                "created"
            })
    void aFailureIsReportedOnTheErrorPage(String route) {
        HttpResponse<String> response = service.post("/fail/" + route).join();

        assertThat(response.statusCode()).isEqualTo(500);
        assertThat(response.body()).contains("Internal Server Error");
    }

    @Test
    void theIoErrorIsLogged(CapturedOutput output) {
        int before = output.length();

        service.post("/fail/transaction").join();

        assertThat(output.toString().substring(before)).contains("ERROR", "EOFException: The other server has closed");
    }

    @Test
    void aRequestInItsCallersTransactionFails() {
        int status = service.bean(DistributedTransactionTemplate.class)
                .execute(transaction -> service.post(
                                "/fail/outside",
                                "Assent-Transaction",
                                transaction.id().toString())
                        .join()
                        .statusCode());

        assertThat(status).isEqualTo(500);
    }

    @Test
    void aRequestInItsCallersSagaFails() {
        Sagas sagas = service.bean(Sagas.class);
        String saga = sagas.start("caller", Duration.ofMinutes(5));

        HttpResponse<String> response =
                service.post("/fail/outside", "Long-Running-Action", saga).join();
        sagas.cancel(saga);

        assertThat(response.statusCode()).isEqualTo(500);
    }

    @Test
    void aResponseThatHasBegunStaysIncomplete() {
        assertThatThrownBy(service.post("/fail/streaming")::join).hasCauseInstanceOf(IOException.class);
    }

    @ParameterizedTest
    @CsvSource({"status, 502", "body, 200", "nothing, 500", "rethrow, 500"})
    void anExceptionHandlerDecidesIfItProducesAResponse(String handling, int status) {
        assertThat(service.post("/handled?" + handling).join().statusCode()).isEqualTo(status);
    }

    /** Once every supported Spring reports and logs this exception itself, the SDK's resolver is no longer needed. */
    @Test
    void aFailureOutsideTransactionsAndSagasIsLeftToSpring(CapturedOutput output) {
        int before = output.length();

        int status = service.post("/fail/outside").join().statusCode();

        assertThat(status).isEqualTo(SpringBootVersion.getVersion().startsWith("3.") ? 200 : 500);
        assertThat(output.toString().substring(before)).doesNotContain("EOFException");
    }
}
