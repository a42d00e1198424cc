package io.assent.test;

import io.assent.participant.Deadline;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.participant.internal.saga.LraClient;
import io.assent.participant.internal.saga.RequestSessions;
import io.assent.participant.internal.saga.SagaObserver;
import io.assent.participant.saga.SagaContext;
import io.assent.participant.saga.SagaStatus;
import io.assent.participant.saga.Sagas;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.wire.ApiPaths;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringApplication;
import org.springframework.util.function.SingletonSupplier;
import tools.jackson.databind.json.JsonMapper;

/** The coordinator that all tests in this JVM share, and a client for its transaction search. */
final class TestCoordinator {

    private static final Supplier<TestCoordinator> SHARED = SingletonSupplier.of(TestCoordinator::start);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(30);
    private static final int PAGE_SIZE = 500;
    private static final int MAX_TRANSACTIONS = 10_000;

    private final IsolatedNode node;
    private final Sagas sagas;
    private final JsonMapper json = new JsonMapper();
    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();

    private record Page(
            List<TransactionView> transactions, @Nullable String next, List<MissingNodeView> missing) {}

    private TestCoordinator(IsolatedNode node) {
        this.node = node;
        this.sagas = new LraClient(
                new RestCoordinatorClient(List.of(node.url()), null, SEARCH_TIMEOUT, SEARCH_TIMEOUT)
                        .textRequests(SEARCH_TIMEOUT),
                SagaObserver.NONE,
                RequestSessions.NONE,
                () -> {
                    throw new IllegalStateException("This client only reads the status of sagas");
                });
    }

    /** Returns the coordinator, after starting it if this is the first call. */
    static TestCoordinator shared() {
        return SHARED.get();
    }

    private static TestCoordinator start() {
        IsolatedNode node = IsolatedNode.start();
        // These handlers run after the applications have closed, which may need the coordinator to end their branches.
        SpringApplication.getShutdownHandlers().add(node::close);
        return new TestCoordinator(node);
    }

    URI url() {
        return node.url();
    }

    /** Returns the status of the saga. The application's own client is not used, because its context may be closed. */
    Optional<SagaStatus> statusOf(SagaContext saga) {
        return sagas.status(saga.url());
    }

    /** Returns the transaction that began last, or null if there is none. */
    @Nullable
    TransactionView newest() {
        List<TransactionView> found = search("limit=1").transactions();
        return found.isEmpty() ? null : found.getFirst();
    }

    /** Returns the transactions that began after the given one, oldest first. IDs sort in that order. */
    List<TransactionView> begunAfter(@Nullable TransactionView earlier) {
        String since = earlier == null ? null : earlier.createdAt();
        String query = "limit=" + PAGE_SIZE + (since == null ? "" : "&from=" + encode(since));
        Page page = search(query);
        List<TransactionView> found = new ArrayList<>(page.transactions());
        while (page.next() != null && found.size() < MAX_TRANSACTIONS) {
            page = search(query + "&cursor=" + encode(page.next()));
            found.addAll(page.transactions());
        }
        return found.stream()
                .filter(transaction -> earlier == null || transaction.id().compareTo(earlier.id()) > 0)
                .sorted(Comparator.comparing(TransactionView::id))
                .toList();
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, StandardCharsets.UTF_8);
    }

    /** Retries until the result is complete, which it is not while the node is electing itself or is overloaded. */
    private Page search(String query) {
        Deadline until = Deadline.in(SEARCH_TIMEOUT);
        while (true) {
            HttpRequest request = HttpRequest.newBuilder(url().resolve(ApiPaths.TRANSACTIONS + "?" + query))
                    .timeout(SEARCH_TIMEOUT)
                    .build();
            String problem;
            try {
                HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
                Page page = response.statusCode() == 200 ? json.readValue(response.body(), Page.class) : null;
                if (page != null && page.missing().isEmpty()) {
                    return page;
                }
                problem = page == null ? response.body() : page.missing().toString();
            } catch (IOException e) {
                problem = e.toString();
            } catch (InterruptedException e) {
                throw interrupted(e);
            }
            if (until.isOver()) {
                throw new IllegalStateException("The embedded coordinator failed to list its transactions: " + problem);
            }
            pauseBetweenPolls();
        }
    }

    static void pauseBetweenPolls() {
        try {
            Thread.sleep(POLL_INTERVAL);
        } catch (InterruptedException e) {
            throw interrupted(e);
        }
    }

    private static IllegalStateException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("Interrupted while waiting for the embedded coordinator", cause);
    }
}
