package io.assent.demo.cluster;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.http.MediaType;
import org.springframework.http.client.ClientHttpResponse;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientException;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;

/** Concurrent clients that transfer money between banks, in all directions, until they are stopped. */
public final class TransferLoad {

    /** The number of accounts at each bank, named by {@link #account}. */
    public static final int ACCOUNTS = 16;

    public static final int CLIENTS = 8;

    private static final int MAX_CENTS = 500;
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(100);
    private static final Duration COMMIT_TIMEOUT = Duration.ofMinutes(1);

    private final RestClient http =
            ClusterClient.restClient(Duration.ofSeconds(40)).build();
    private final List<Server> banks;
    private final Runnable throttle;
    private final List<Protocol> protocols;
    private final Queue<Attempt> attempts = new ConcurrentLinkedQueue<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();
    private final AtomicInteger committed = new AtomicInteger();
    private final CommitGaps gaps = new CommitGaps(System::nanoTime);
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);

    /** Creates a load in which each transfer uses one of the protocols, chosen at random. */
    public TransferLoad(LocalCluster cluster, List<Protocol> protocols) {
        this(cluster.banks(), cluster::throttleWhileStarting, protocols);
    }

    /**
     * Creates a load on two or more banks. A bank that is listed twice also gets transfers between its own accounts.
     *
     * @param throttle runs after each transfer, and may pause the client
     */
    public TransferLoad(List<Server> banks, Runnable throttle, List<Protocol> protocols) {
        this.banks = banks;
        this.throttle = throttle;
        this.protocols = protocols;
    }

    public static String account(int number) {
        return "account-" + number;
    }

    public void start() {
        for (int client = 0; client < CLIENTS; client++) {
            Random random = new Random(client);
            clients.execute(() -> runClient(random));
        }
    }

    private void runClient(Random random) {
        try {
            while (stopped.getCount() > 0) {
                Attempt attempt = transfer(random);
                attempts.add(attempt);
                if (attempt.result() == Attempt.Result.COMMITTED) {
                    gaps.recordCommit();
                    committed.incrementAndGet();
                } else {
                    stopped.await(PAUSE_AFTER_FAILURE.toMillis(), TimeUnit.MILLISECONDS);
                }
                throttle.run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Attempt transfer(Random random) {
        int from = random.nextInt(banks.size());
        int to = another(from, banks.size(), random);
        Server initiator = banks.get(random.nextInt(banks.size()));
        return transfer(initiator, banks.get(from), banks.get(to), random);
    }

    private static int another(int index, int count, Random random) {
        return (index + 1 + random.nextInt(count - 1)) % count;
    }

    /** Sends one transfer beside those of the clients, and records it with theirs. */
    public Attempt transferOnce(Server initiator, Server from, Server to) {
        Attempt attempt = transfer(initiator, from, to, new Random(attempts.size()));
        attempts.add(attempt);
        return attempt;
    }

    private Attempt transfer(Server initiator, Server from, Server to, Random random) {
        int payer = random.nextInt(ACCOUNTS);
        Map<String, Object> body = Map.of(
                "from", reference(from, payer),
                "to", reference(to, another(payer, ACCOUNTS, random)),
                "amount", BigDecimal.valueOf(1 + random.nextInt(MAX_CENTS), 2),
                "protocol", protocols.get(random.nextInt(protocols.size())).name());
        try {
            return http.post()
                    .uri(initiator.url() + "/transfers")
                    .contentType(MediaType.APPLICATION_JSON)
                    .body(body)
                    .exchangeForRequiredValue((request, response) -> read(response));
        } catch (RestClientException e) {
            failures.add(e.toString());
            boolean refused = e.getCause() instanceof ConnectException;
            return new Attempt(null, refused ? Attempt.Result.NOT_SENT : Attempt.Result.UNKNOWN);
        }
    }

    private static Map<String, String> reference(Server bank, int number) {
        return Map.of("bank", bank.url().toString(), "account", account(number));
    }

    private Attempt read(ClientHttpResponse response) throws IOException {
        String body = new String(response.getBody().readAllBytes(), StandardCharsets.UTF_8);
        Attempt attempt = parse(body);
        if (attempt.result() != Attempt.Result.COMMITTED) {
            failures.add(response.getStatusCode() + " " + body);
        }
        return attempt;
    }

    private static Attempt parse(String body) {
        try {
            return JsonMapper.shared().readValue(body, Attempt.Response.class).toAttempt();
        } catch (JacksonException e) {
            return new Attempt(null, Attempt.Result.UNKNOWN);
        }
    }

    /** Returns the number of transfers reported as committed so far. */
    public int committed() {
        return committed.get();
    }

    /** Waits for more commits than there are clients, so that at least one transfer began after this call. */
    public void awaitCommits() {
        int before = committed();
        Polling.until("transfers commit again", COMMIT_TIMEOUT, () -> committed() > before + CLIENTS);
    }

    /** Returns the longest time between two commits since the previous call. */
    public Duration takeLongestCommitGap() {
        return gaps.takeLongest();
    }

    public List<Attempt> attempts() {
        return List.copyOf(attempts);
    }

    /** Returns the response or the error of each transfer that was not reported as committed. */
    public List<String> failures() {
        return List.copyOf(failures);
    }

    /** Stops sending requests and waits for the outstanding responses. */
    public void stop() {
        stopped.countDown();
        clients.shutdown();
        try {
            if (!clients.awaitTermination(60, TimeUnit.SECONDS)) {
                throw new DemoException("A transfer request received no response within a minute.");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
