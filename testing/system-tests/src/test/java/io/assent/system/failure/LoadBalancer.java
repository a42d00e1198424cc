package io.assent.system.failure;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Server;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;

/**
 * Routes requests round-robin to the instances of a service that passed their latest readiness check. It never retries
 * a request.
 */
public final class LoadBalancer implements AutoCloseable {

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(40);

    /** Headers that apply to a single connection and are not forwarded. */
    private static final Set<String> CONNECTION_HEADERS = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

    static {
        CONNECTION_HEADERS.addAll(List.of("Host", "Connection", "Content-Length", "Transfer-Encoding", "Upgrade"));
    }

    private final Predicate<Server> readinessCheck;
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final ScheduledExecutorService checks = Executors.newSingleThreadScheduledExecutor();
    private final List<Server> instances = new CopyOnWriteArrayList<>();
    private final AtomicInteger requests = new AtomicInteger();
    private final HttpServer server;
    private volatile List<Server> ready = List.of();

    /** Starts a load balancer that listens at the URL. */
    public LoadBalancer(URI url) throws IOException {
        this(url, new ClusterClient(Duration.ofSeconds(2))::isReady);
    }

    /** Starts a load balancer for instances that lack the readiness probe of Spring Boot. */
    LoadBalancer(URI url, Predicate<Server> readinessCheck) throws IOException {
        this.readinessCheck = readinessCheck;
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), url.getPort()), 0);
        server.createContext("/", this::forward);
        server.setExecutor(threads);
        server.start();
        ScheduledFuture<?> _ = checks.scheduleWithFixedDelay(
                this::checkReadiness, 0, CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Adds an instance, which receives requests whenever it is ready. */
    public void add(Server instance) {
        instances.add(instance);
    }

    /** Stops routing to an instance at the next check, and lets its requests finish. */
    public void remove(Server instance) {
        instances.remove(instance);
    }

    /** Returns whether the instance currently receives requests. */
    public boolean routesTo(Server instance) {
        return ready.contains(instance);
    }

    private void checkReadiness() {
        instances.removeIf(instance -> !instance.isAlive());
        ready = instances.stream().filter(readinessCheck).toList();
    }

    private void forward(HttpExchange exchange) throws IOException {
        List<Server> candidates = ready;
        try (exchange) {
            byte[] body = exchange.getRequestBody().readAllBytes();
            if (candidates.isEmpty()) {
                sendProblem(exchange, HttpStatus.SERVICE_UNAVAILABLE, "No instance is ready");
                return;
            }
            Server instance = candidates.get(Math.floorMod(requests.getAndIncrement(), candidates.size()));
            HttpRequest.Builder request = HttpRequest.newBuilder(
                            URI.create(instance.url() + "" + exchange.getRequestURI()))
                    .timeout(RESPONSE_TIMEOUT)
                    .method(exchange.getRequestMethod(), HttpRequest.BodyPublishers.ofByteArray(body));
            copyHeaders(exchange.getRequestHeaders(), request::header);
            try {
                sendResponse(exchange, http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray()));
            } catch (ConnectException e) {
                sendProblem(exchange, HttpStatus.SERVICE_UNAVAILABLE, instance.name() + " refused the connection");
            } catch (IOException e) {
                sendProblem(exchange, HttpStatus.BAD_GATEWAY, instance.name() + " did not respond: " + e);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private static void sendResponse(HttpExchange exchange, HttpResponse<byte[]> response) throws IOException {
        copyHeaders(response.headers().map(), exchange.getResponseHeaders()::add);
        int length = response.body().length;
        exchange.sendResponseHeaders(response.statusCode(), length == 0 ? -1 : length);
        exchange.getResponseBody().write(response.body());
    }

    private static void sendProblem(HttpExchange exchange, HttpStatus status, String detail) throws IOException {
        byte[] problem = ("{\"title\":\"Load balancer\",\"detail\":\"" + detail.replace('"', '\'') + "\"}")
                .getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", MediaType.APPLICATION_PROBLEM_JSON_VALUE);
        exchange.sendResponseHeaders(status.value(), problem.length);
        exchange.getResponseBody().write(problem);
    }

    private static void copyHeaders(Map<String, List<String>> headers, BiConsumer<String, String> to) {
        headers.forEach((name, values) -> {
            if (!CONNECTION_HEADERS.contains(name)) {
                values.forEach(value -> to.accept(name, value));
            }
        });
    }

    @Override
    public void close() {
        checks.shutdownNow();
        server.stop(0);
        threads.shutdownNow();
        http.shutdownNow();
    }
}
