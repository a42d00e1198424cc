package io.assent.demo.cluster;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.ConnectException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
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
    private static final Duration COMMIT_TIMEOUT = Duration.ofMinutes(1);

    private final RestClient http =
            ClusterClient.restClient(Duration.ofSeconds(40)).build();
    private final List<Server> banks;
    private final Runnable throttle;
    private final List<Protocol> protocols;
    private final int repeat;
    private final Queue<Attempt> attempts = new ConcurrentLinkedQueue<>();
    private final AtomicInteger committed = new AtomicInteger();
    private final CommitGaps gaps = new CommitGaps(System::nanoTime);
    private final AtomicInteger inProgress = new AtomicInteger();
    private final Pace pace = new Pace();
    private final ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);
    private final AtomicInteger lastReference = new AtomicInteger();
    private boolean labelled;

    /** Creates a load in which each transfer uses one of the protocols, chosen at random. */
    public TransferLoad(List<Server> banks, List<Protocol> protocols) {
        this(banks, () -> {}, protocols);
    }

    /**
     * Creates a load on two or more banks. A bank that is listed twice also gets transfers between its own accounts.
     *
     * @param throttle runs after each transfer, and may pause the client
     */
    public TransferLoad(List<Server> banks, Runnable throttle, List<Protocol> protocols) {
        this(banks, throttle, protocols, 1);
    }

    /** Creates a load in which each transfer sends its debit and its credit {@code repeat} times. */
    public TransferLoad(List<Server> banks, Runnable throttle, List<Protocol> protocols, int repeat) {
        this.repeat = repeat;
        this.banks = banks;
        this.throttle = throttle;
        this.protocols = protocols;
    }

    /** Gives each transfer a reference, by which the console finds it. Call this before {@link #start}. */
    public TransferLoad withReferences() {
        labelled = true;
        return this;
    }

    public static String account(int number) {
        return "account-" + number;
    }

    public void start() {
        IntStream.range(0, CLIENTS).forEach(client -> clients.execute(() -> runClient(client)));
    }

    public Pace pace() {
        return pace;
    }

    private void runClient(int client) {
        Random random = new Random(client);
        boolean succeeded = true;
        while (pace.awaitTurn(client, succeeded)) {
            inProgress.incrementAndGet();
            Attempt attempt = transfer(random);
            inProgress.decrementAndGet();
            attempts.add(attempt);
            succeeded = attempt.result() == Attempt.Result.COMMITTED;
            if (succeeded) {
                gaps.recordCommit();
                committed.incrementAndGet();
            }
            throttle.run();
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
        Map<String, Object> body = new HashMap<>(Map.of(
                "from", reference(from, payer),
                "to", reference(to, another(payer, ACCOUNTS, random)),
                "amount", BigDecimal.valueOf(1 + random.nextInt(MAX_CENTS), 2),
                "protocol", protocols.get(random.nextInt(protocols.size())).name()));
        if (labelled) {
            body.put("reference", "invoice-" + lastReference.incrementAndGet());
        }
        if (repeat > 1) {
            body.put("repeat", repeat);
        }
        try {
            return http.post()
                    .uri(initiator.url() + "/transfers")
                    .contentType(MediaType.APPLICATION_JSON)
                    .body(body)
                    .exchangeForRequiredValue((request, response) -> read(response));
        } catch (RestClientException e) {
            boolean refused = e.getCause() instanceof ConnectException;
            return new Attempt(null, refused ? Attempt.Result.NOT_SENT : Attempt.Result.UNKNOWN, e.toString());
        }
    }

    private static Map<String, String> reference(Server bank, int number) {
        return Map.of("bank", bank.url().toString(), "account", account(number));
    }

    private static Attempt read(ClientHttpResponse response) throws IOException {
        String body = new String(response.getBody().readAllBytes(), StandardCharsets.UTF_8);
        Attempt attempt = parse(body);
        return attempt.result() == Attempt.Result.COMMITTED
                ? attempt
                : new Attempt(attempt.transaction(), attempt.result(), response.getStatusCode() + " " + body);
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

    /** Returns the number of clients that are waiting for a response. */
    public int inProgress() {
        return inProgress.get();
    }

    /**
     * Brings the load to full speed. Waits for more commits than there are clients, so that at least one transfer began
     * after this call.
     */
    public void awaitCommits() {
        pace.speedUp();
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
        return attempts.stream()
                .map(Attempt::failure)
                .filter(failure -> !failure.isEmpty())
                .toList();
    }

    /** Stops sending requests and waits for the outstanding responses. */
    public void stop() {
        pace.stop();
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
