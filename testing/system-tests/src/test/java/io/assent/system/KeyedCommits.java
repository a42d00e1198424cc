package io.assent.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Commits transactions with idempotency keys, and verifies later that the coordinators still know all of them. */
public final class KeyedCommits {

    private static final Pattern ID = Pattern.compile("\"id\":\"(\\w+)\"");

    private final Map<String, String> idsByKey = new ConcurrentHashMap<>();

    /** Tries to commit one transaction, and records it if the coordinator confirms the commit. */
    public void tryCommit(Server coordinator) {
        String key = UUID.randomUUID().toString();
        try {
            String id = begin(coordinator, key);
            String commit = coordinator.url() + "/v1/transactions/" + id + "/commit";
            if (!id.isEmpty() && PlainHttp.post(commit, "{\"branches\":[]}").statusCode() == 200) {
                idsByKey.put(key, id);
            }
        } catch (IOException e) {
            Polling.pause(Duration.ofMillis(10)); // The node is down.
        }
    }

    /** Commits the given number of transactions. */
    public void commit(Server coordinator, int count) {
        int wanted = idsByKey.size() + count;
        Polling.untilPresent("the commits are confirmed", Timeouts.CONDITION, Duration.ZERO, () -> {
            tryCommit(coordinator);
            return Optional.of(idsByKey.size()).filter(size -> size >= wanted);
        });
    }

    /**
     * Kills the victim as soon as a file whose name matches appears in a directory, while transactions are committed.
     *
     * @return whether the file is still there, which shows that the kill interrupted the work on it
     */
    public boolean killWhenFileAppears(Server coordinator, Server victim, Path directory, String prefix) {
        AtomicBoolean killed = new AtomicBoolean();
        CompletableFuture<?> load = CompletableFuture.runAsync(
                () -> {
                    while (!killed.get()) {
                        tryCommit(coordinator);
                    }
                },
                Thread::startVirtualThread);
        try {
            Polling.untilPresent(
                    prefix + " appears in " + directory,
                    Timeouts.CONDITION,
                    Duration.ofMillis(1),
                    () -> find(directory, prefix));
            victim.kill();
        } finally {
            killed.set(true);
            load.join();
        }
        return find(directory, prefix).isPresent();
    }

    private static Optional<String> find(Path directory, String prefix) {
        return Stream.ofNullable(directory.toFile().list())
                .flatMap(Arrays::stream)
                .filter(name -> name.startsWith(prefix))
                .findAny();
    }

    /** Asserts that the node's own replica reports every confirmed commit, and that every key still finds its own. */
    public void assertKnownTo(Server node) {
        assertThat(idsByKey).isNotEmpty();
        idsByKey.forEach((key, id) -> Polling.until(id + " is known to " + node.name(), Timeouts.CONDITION, () -> {
            try {
                String local = PlainHttp.get(node.url() + "/v1/transactions/" + id + "?consistency=local")
                        .body();
                assertThat(local).doesNotContain("ABORTED", "expired");
                String repeated = begin(node, key);
                assertThat(repeated).isIn(id, "");
                return local.contains("\"outcome\":\"COMMITTED\"") && repeated.equals(id);
            } catch (IOException e) {
                return false;
            }
        }));
    }

    /** Returns the id of the transaction, or an empty string if the request was rejected. */
    private static String begin(Server coordinator, String key) throws IOException {
        HttpResponse<String> response =
                PlainHttp.post(coordinator.url() + "/v1/transactions", "{}", "Idempotency-Key", key);
        Matcher id = ID.matcher(response.body());
        return response.statusCode() / 100 == 2 && id.find() ? id.group(1) : "";
    }
}
