package io.assent.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.assent.launcher.Watchdog;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.WebSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Drives one browser page by keyboard over the DevTools protocol. The browser can reach only this machine. */
final class Chromium implements AutoCloseable {

    private static final JsonMapper JSON = JsonMapper.builder().build();
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final Map<String, Integer> KEYS = Map.of("Tab", 9, "Enter", 13, " ", 32);

    private final Process process;
    private final Responses responses = new Responses();
    private final AtomicInteger calls = new AtomicInteger();
    private final WebSocket page;

    /** Returns the browser executable, if one is installed. */
    static Optional<Path> program() {
        String path = new ProcessBuilder().environment().getOrDefault("PATH", "");
        return Arrays.stream(path.split(File.pathSeparator, -1))
                .flatMap(directory -> Stream.of("chromium", "chromium-browser", "google-chrome")
                        .map(name -> Path.of(directory, name)))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Starts the browser with a new profile in the given directory, and with additional options. */
    Chromium(Path program, Path profile, String... options) throws IOException {
        List<String> command = new ArrayList<>(List.of(
                program.toString(),
                "--headless",
                // The browser loads only our pages, and the sandbox does not work as root.
                "--no-sandbox",
                "--disable-gpu",
                "--hide-scrollbars",
                "--disable-dev-shm-usage",
                "--no-first-run",
                "--disable-background-networking",
                "--disable-component-update",
                "--disable-sync",
                "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
                "--remote-debugging-port=0",
                "--user-data-dir=" + profile));
        command.addAll(List.of(options));
        command.add("about:blank");
        process = Watchdog.start(
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.DISCARD));
        Path port = profile.resolve("DevToolsActivePort");
        await("the browser's port").atMost(TIMEOUT).until(() -> Files.exists(port) && lines(port) > 1);
        HttpClient client = HttpClient.newHttpClient();
        URI list = URI.create("http://127.0.0.1:" + Files.readAllLines(port).getFirst() + "/json/new?about:blank");
        String created = send(
                client,
                HttpRequest.newBuilder(list)
                        .PUT(HttpRequest.BodyPublishers.noBody())
                        .build());
        page = client.newWebSocketBuilder()
                .buildAsync(
                        URI.create(JSON.readTree(created)
                                .path("webSocketDebuggerUrl")
                                .asString()),
                        responses)
                .join();
    }

    private static long lines(Path file) throws IOException {
        return Files.readAllLines(file).size();
    }

    private static String send(HttpClient client, HttpRequest request) throws IOException {
        try {
            return client.send(request, BodyHandlers.ofString()).body();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("Interrupted", e);
        }
    }

    /** Reassembles messages and completes the pending call that each response belongs to. */
    private static final class Responses implements WebSocket.Listener {
        private final Map<Integer, CompletableFuture<JsonNode>> waiting = new ConcurrentHashMap<>();
        private final StringBuilder buffer = new StringBuilder();

        @Override
        public CompletionStage<?> onText(WebSocket socket, CharSequence part, boolean last) {
            buffer.append(part);
            if (last) {
                JsonNode message = JSON.readTree(buffer.toString());
                buffer.setLength(0);
                CompletableFuture<JsonNode> response =
                        waiting.remove(message.path("id").asInt(0));
                if (response != null) {
                    response.complete(message);
                }
            }
            socket.request(1);
            return CompletableFuture.completedStage(null);
        }
    }

    private JsonNode call(String method, Map<String, ?> parameters) {
        int id = calls.incrementAndGet();
        CompletableFuture<JsonNode> response = new CompletableFuture<>();
        responses.waiting.put(id, response);
        page.sendText(JSON.writeValueAsString(Map.of("id", id, "method", method, "params", parameters)), true)
                .join();
        JsonNode message =
                response.orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
        if (message.has("error") || message.at("/result/exceptionDetails").isObject()) {
            throw new AssertionError(method + ": " + message);
        }
        return message.path("result");
    }

    void open(String url) {
        call("Page.navigate", Map.of("url", url));
    }

    /** Sets the window width and the preferred colour scheme. */
    void emulate(int width, boolean dark) {
        call(
                "Emulation.setDeviceMetricsOverride",
                Map.of("width", width, "height", 900, "deviceScaleFactor", 1, "mobile", false));
        call(
                "Emulation.setEmulatedMedia",
                Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", dark ? "dark" : "light"))));
    }

    /** Evaluates a JavaScript expression in the page. */
    String read(String expression) {
        return call("Runtime.evaluate", Map.of("expression", "String(" + expression + ")", "returnByValue", true))
                .at("/result/value")
                .asString();
    }

    /** Returns the visible text of the page. */
    String text() {
        return read("document.body?.innerText");
    }

    /** Returns the visible text of the first element that matches a selector without single quotes. */
    String textOf(String selector) {
        return read("document.querySelector('" + selector + "')?.innerText");
    }

    /** Returns the name of the focused form field, or the text of any other focused element. */
    String focused() {
        return read("document.activeElement?.name || document.activeElement?.innerText");
    }

    void awaitText(String text) {
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(text()).contains(text));
    }

    /** Waits until an element contains all texts. The page refreshes every second meanwhile, instead of every five. */
    void awaitAfterRefresh(String selector, String... texts) {
        read("""
                window.usualTimeout ??= setTimeout.bind(window),
                window.setTimeout = (task, millis) => usualTimeout(task, task.name === 'refresh' ? 1000 : millis),
                document.dispatchEvent(new Event('visibilitychange'))""");
        try {
            await().atMost(TIMEOUT.multipliedBy(2))
                    .untilAsserted(() -> assertThat(textOf(selector)).contains(texts));
        } finally {
            read("window.setTimeout = usualTimeout");
        }
    }

    /** Presses a key by its name, or the space bar. */
    void press(String key) {
        String typed = key.equals("Enter") ? "\r" : key.equals(" ") ? " " : "";
        key("keyDown", key, typed);
        key("keyUp", key, "");
    }

    private void key(String event, String key, String typed) {
        call(
                "Input.dispatchKeyEvent",
                Map.of("type", event, "key", key, "windowsVirtualKeyCode", KEYS.get(key), "text", typed));
    }

    void type(String text) {
        call("Input.insertText", Map.of("text", text));
    }

    /** Presses the tab key until an element that starts with this text has the focus. */
    void tabTo(String text) {
        StringBuilder passed = new StringBuilder();
        for (int i = 0; i < 60; i++) {
            press("Tab");
            String focused = focused();
            if (focused.replaceAll("\\s+", " ").startsWith(text)) {
                return;
            }
            passed.append(focused.lines().findFirst().orElse("")).append(" | ");
        }
        throw new AssertionError("The tab key does not lead to " + text + " but to " + passed);
    }

    void assertFitsANarrowWindow() {
        emulate(360, true);
        await().atMost(TIMEOUT)
                .untilAsserted(() ->
                        assertThat(read("document.documentElement.scrollWidth")).isEqualTo("360"));
        emulate(1100, false);
    }

    /** Saves screenshots at two widths in both colour schemes, if {@code assent.pictures} names a directory. */
    void saveScreenshots(String name) throws IOException {
        String folder = System.getProperty("assent.pictures");
        if (folder != null) {
            for (int width : new int[] {360, 1100}) {
                for (boolean dark : new boolean[] {false, true}) {
                    emulate(width, dark);
                    saveScreenshot(Path.of(folder, name + "-" + width + (dark ? "-dark" : "") + ".png"));
                }
            }
            emulate(1100, false);
        }
    }

    /** Removes the focus and saves a screenshot of the whole page. */
    private void saveScreenshot(Path file) throws IOException {
        read("document.activeElement.blur()");
        JsonNode taken = call("Page.captureScreenshot", Map.of("captureBeyondViewport", true));
        Files.createDirectories(file.getParent());
        Files.write(file, Base64.getDecoder().decode(taken.path("data").asString()));
    }

    @Override
    public void close() {
        page.sendText("{\"id\":0,\"method\":\"Browser.close\"}", true).join();
        try {
            if (!process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly().waitFor(10, TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new UncheckedIOException(new IOException("Interrupted", e));
        }
    }
}
