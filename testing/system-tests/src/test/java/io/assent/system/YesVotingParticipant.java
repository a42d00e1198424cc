package io.assent.system;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** An HTTP participant whose branches vote YES, report that they are prepared, and acknowledge every other message. */
public final class YesVotingParticipant implements AutoCloseable {

    private static final JsonMapper JSON = JsonMapper.shared();

    private final HttpServer server;

    /** One entry for each COMMIT that a branch has received: the transaction ID, a space and the branch. */
    private final Set<String> commits = ConcurrentHashMap.newKeySet();

    private volatile boolean ignoresCommits;
    private volatile Consumer<JsonNode> observer = message -> {};

    /** Starts a participant that receives messages at every path. Port 0 selects a free port. */
    public YesVotingParticipant(String address, int port) throws IOException {
        server = HttpServer.create(new InetSocketAddress(address, port), 0);
        // A coordinator that is frozen in the middle of a request would block the default executor's only thread.
        server.setExecutor(Thread::startVirtualThread);
        server.createContext("/", this::handle);
        server.start();
    }

    public int port() {
        return server.getAddress().getPort();
    }

    /** Returns whether the branch has received COMMIT. */
    public boolean hasCommitted(String transaction, String branch) {
        return commits.contains(transaction + " " + branch);
    }

    /** Sets whether COMMIT is ignored, which leaves its branch in doubt. */
    public void ignoreCommits(boolean ignores) {
        ignoresCommits = ignores;
    }

    /** Sets an action that receives each message before its reply is sent. */
    public void observe(Consumer<JsonNode> action) {
        observer = action;
    }

    private void handle(HttpExchange exchange) throws IOException {
        try (exchange) {
            ArrayNode messages = JSON.createArrayNode();
            JSON.readTree(exchange.getRequestBody())
                    .path("messages")
                    .valueStream()
                    .filter(message ->
                            !ignoresCommits || !message.path("type").asString().equals("COMMIT"))
                    .forEach(messages::add);
            for (JsonNode message : messages) {
                observer.accept(message);
                if (message.path("type").asString().equals("COMMIT")) {
                    commits.add(message.path("transaction").asString() + " "
                            + message.path("branch").asString());
                }
            }
            byte[] body = JSON.writeValueAsBytes(responseTo(messages));
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    /** Returns the response body for the messages of one request. */
    public static JsonNode responseTo(JsonNode messages) {
        ObjectNode response = JSON.createObjectNode();
        ArrayNode replies = response.putArray("replies");
        for (JsonNode message : messages) {
            ObjectNode reply = replies.addObject();
            reply.set("transaction", message.path("transaction"));
            reply.set("branch", message.path("branch"));
            switch (message.path("type").asString()) {
                case "PREPARE" -> reply.put("type", "VOTE").put("vote", "YES");
                case "INQUIRE" -> reply.put("type", "STATE").put("state", "PREPARED");
                default -> reply.put("type", "ACK");
            }
        }
        return response;
    }

    @Override
    public void close() {
        server.stop(0);
    }
}
