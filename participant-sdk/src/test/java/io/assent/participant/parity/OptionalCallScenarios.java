package io.assent.participant.parity;

import static io.assent.participant.parity.Scenario.catching;
import static io.assent.participant.parity.Scenario.steps;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.LastCall;
import io.assent.participant.initiator.OptionalCall;
import io.assent.protocol.api.Headers;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.web.client.HttpClientErrorException;
import org.springframework.web.client.RestClient;
import org.springframework.web.context.request.RequestContextHolder;
import org.springframework.web.context.request.ServletRequestAttributes;
import org.springframework.web.server.ResponseStatusException;

/** Tests optional calls over HTTP, in the application of a {@link ParityContract}, which calls itself. */
final class OptionalCallScenarios {

    private final Shop shop;
    private final Boundary branch;
    private final RestClient plain;
    private final RestClient optional;
    private final Runnable reset;

    OptionalCallScenarios(Shop shop, RestClient http, Runnable reset) {
        this.shop = shop;
        this.branch = shop.bean(Boundary.InBranch.class);
        this.plain = http;
        this.optional = http.mutate().defaultHeaders(OptionalCall::mark).build();
        this.reset = reset;
    }

    /** Returns the ways in which a handler can fail and leave nothing behind. */
    Stream<DynamicTest> undone() {
        Boundary joining = shop.bean(Boundary.Initiating.class);
        return Stream.of(
                isUndone("a transactional service throws", this::failInBranch),
                isUndone(
                        "a service with an isolation level throws",
                        () -> branch.run(() -> shop.serializable(() -> steps(() -> insert("x"), this::reject)))),
                isUndone("a second method throws", () -> write("x"), this::failInBranch),
                isUndone("the controller throws after two methods", () -> write("x"), () -> write("y"), this::reject),
                isUndone(
                        "a read-only method comes first",
                        () -> branch.readOnly(shop::quantity),
                        () -> write("x"),
                        this::reject),
                isUndone("the method sets the status", () -> writeAnd(this::setStatus)),
                isUndone("the method sends the error", () -> writeAnd(this::setStatus, this::flush)),
                isUndone("a constraint fails", () -> writeAnd(() -> shop.insert("a"))),
                isUndone(
                        "the method catches an SQL error",
                        () -> writeAnd(
                                () -> catching(() -> shop.jdbc().update("UPDATE item SET id = 'a'")), this::setStatus)),
                isUndone("the exception is checked", () -> writeAnd(() -> Scenario.fail(new IOException()))),
                isUndone("every retry fails", () -> branch.withSpringRetry(this::failInBranch)),
                isUndone(
                        "a joining method throws",
                        () -> joining.run(() -> steps(() -> shop.insert("x"), this::reject))),
                isUndone(
                        "its own optional call was undone",
                        () -> write("x"),
                        () -> call(optional, this::failInBranch)));
    }

    Stream<DynamicTest> committing() {
        RestClient last = optional.mutate().defaultHeaders(LastCall::mark).build();
        Callable<?> declined = () ->
                branch.withRules(() -> steps(() -> insert("x"), () -> Scenario.fail(new IllegalArgumentException())));
        return Stream.of(
                commits("the only call fails", List.of(), () -> fails(optional, this::failInBranch)),
                commits(
                        "the last call fails",
                        List.of("b"),
                        () -> call(plain, () -> write("b")),
                        () -> fails(last, () -> write("x"), this::reject)),
                commits(
                        "a client's call records its refusal",
                        List.of("z"),
                        () -> fails(asClient(), () -> writeAnd(this::setStatus))),
                commits(
                        "a client's call throws",
                        List.of(),
                        () -> fails(asClient(), () -> write("y"), this::failInBranch)),
                commits("noRollbackFor keeps the work", List.of("x"), () -> fails(optional, declined)));
    }

    Stream<DynamicTest> aborting() {
        RestClient ignoringMark = without(Headers.OPTIONAL);
        return Stream.of(
                aborts("the call is unmarked", "OptionalCall", () -> fails(plain, this::failInBranch)),
                aborts(
                        "the service ignores the mark",
                        "has not undone",
                        () -> fails(ignoringMark, () -> write("x"), this::reject)),
                aborts(
                        "a gateway drops the request to undo",
                        Headers.UNDO,
                        () -> fails(without(Headers.UNDO), () -> write("x"), this::reject)),
                aborts(
                        "a failure is reported as success",
                        "sold out",
                        () -> call(optional, () -> catching(this::failInBranch))),
                aborts(
                        "the service has called on",
                        "it has called http",
                        () -> fails(optional, () -> call(plain, () -> write("x")), this::reject)),
                aborts("another call has come between", "another call has used", this::interleave));
    }

    private RestClient without(String header) {
        return changing(optional, headers -> headers.remove(header));
    }

    /** Marks its calls as the TypeScript and Python clients do, and as Java programs of earlier releases can. */
    private RestClient asClient() {
        return plain.mutate().defaultHeader(Headers.OPTIONAL, "?1").build();
    }

    /** Changes the headers after the SDK has set its own. */
    private static RestClient changing(RestClient http, Consumer<HttpHeaders> change) {
        return http.mutate()
                .requestInterceptor((request, body, execution) -> {
                    change.accept(request.getHeaders());
                    return execution.execute(request, body);
                })
                .build();
    }

    private Object interleave() {
        TransactionContext initiator = TransactionContext.current();
        Callable<?> otherCall = () -> {
            TransactionContext.Scope bound = initiator.bind();
            try (bound) {
                return call(plain, () -> write("y"));
            }
        };
        return fails(optional, () -> write("x"), otherCall, this::reject);
    }

    /** The handler fails both as the first call of the branch and after other work. */
    private DynamicTest isUndone(String name, Callable<?>... handler) {
        return commits(
                name,
                List.of("b", "c"),
                () -> fails(optional, handler),
                () -> call(optional, () -> write("b")),
                () -> fails(optional, handler),
                () -> call(plain, () -> write("c")));
    }

    private DynamicTest commits(String name, List<String> items, Callable<?>... calls) {
        return DynamicTest.dynamicTest("commits if " + name, () -> {
            inTransaction(calls);
            assertOutcome(items);
        });
    }

    private DynamicTest aborts(String name, String message, Callable<?> call) {
        return DynamicTest.dynamicTest("aborts if " + name, () -> {
            assertThatThrownBy(() -> inTransaction(call))
                    .isInstanceOf(TransactionAbortedException.class)
                    .hasMessageContaining(message);
            assertOutcome(List.of());
        });
    }

    private void inTransaction(Callable<?>... calls) throws Exception {
        reset.run();
        shop.bean(Boundary.Initiating.class).run(() -> steps(calls));
    }

    /** Checks the rows, and that the listeners have seen a commit for those rows and a rollback for all others. */
    private void assertOutcome(List<String> items) {
        assertThat(shop.jdbc().queryForList("SELECT id FROM item WHERE id <> 'a' ORDER BY id", String.class))
                .isEqualTo(items);
        await().pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .until(() ->
                        logged("committed ").size() + logged("rolled back ").size()
                                == logged("inserted ").size());
        assertThat(logged("committed ")).isEqualTo(items);
    }

    private List<String> logged(String prefix) {
        return shop.log().stream()
                .filter(line -> line.startsWith(prefix))
                .map(line -> line.substring(prefix.length()))
                .toList();
    }

    /** Sends a request whose handler runs the steps, and responds with 409 if one throws. */
    private Object call(RestClient client, Callable<?>... handler) {
        shop.bean(ShopApplication.Requests.class).next.set(() -> {
            try {
                steps(handler);
            } catch (Exception e) {
                throw new ResponseStatusException(HttpStatus.CONFLICT, null, e);
            }
        });
        return client.post().uri("/run").retrieve().toBodilessEntity();
    }

    private Object fails(RestClient client, Callable<?>... handler) {
        return assertThatThrownBy(() -> call(client, handler)).isInstanceOf(HttpClientErrorException.Conflict.class);
    }

    private Object insert(String item) {
        shop.items().saveAndFlush(ShopApplication.Item.of(item, 1));
        shop.log().add("inserted " + item);
        return shop.publish(item);
    }

    private Object write(String item) throws Exception {
        return branch.run(() -> insert(item));
    }

    private Object writeAnd(Callable<?>... rest) throws Exception {
        return branch.run(() -> steps(() -> insert("z"), () -> steps(rest)));
    }

    private Object failInBranch() throws Exception {
        return writeAnd(() -> shop.required(this::reject));
    }

    private Object reject() throws Exception {
        return Scenario.fail(new IllegalStateException("sold out"));
    }

    private Object setStatus() {
        response().setStatus(HttpServletResponse.SC_CONFLICT);
        return "rejected";
    }

    private Object flush() throws IOException {
        response().flushBuffer();
        return "sent";
    }

    private static HttpServletResponse response() {
        return ((ServletRequestAttributes) RequestContextHolder.currentRequestAttributes()).getResponse();
    }
}
