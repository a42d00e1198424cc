package io.assent.benchmarks.peer;

import io.assent.benchmarks.participant.NoOpReplies;
import io.assent.benchmarks.participant.Participants.Participant;
import io.assent.protocol.message.MessageForm;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * No-op participants in this process. One minimal server handles Assent's protocol and REST-AT, so that both
 * coordinators have the same participant overhead.
 */
public final class InProcessParticipants implements AutoCloseable {

    private static final int BACKLOG = 1024;

    private final ServerSocket server = new ServerSocket(0, BACKLOG, InetAddress.getLoopbackAddress());
    private final ExecutorService connections = Executors.newVirtualThreadPerTaskExecutor();
    private final Consumer<MessageForm> observer;

    /** Starts the server on an ephemeral loopback port. */
    public InProcessParticipants() throws IOException {
        this(message -> {});
    }

    /** Starts a server that passes each of Assent's messages to an observer before it replies, on any thread. */
    public InProcessParticipants(Consumer<MessageForm> observer) throws IOException {
        this.observer = observer;
        connections.execute(this::accept);
    }

    /** Returns the base URL. Every path under it is a participant endpoint. */
    public URI base() {
        return URI.create("http://127.0.0.1:" + server.getLocalPort() + "/");
    }

    /** Returns two participants for Assent's protocol. */
    public List<Participant> two() {
        return Stream.of("orders", "payments")
                .map(id -> new Participant(id, base().resolve(id)))
                .toList();
    }

    private void accept() {
        try {
            while (!server.isClosed()) {
                Socket socket = server.accept();
                connections.execute(() -> serve(socket));
            }
        } catch (IOException e) {
            if (!server.isClosed()) {
                throw new IllegalStateException("The participant server failed to accept a connection", e);
            }
        }
    }

    private void serve(Socket socket) {
        try (socket;
                InputStream input = new BufferedInputStream(socket.getInputStream());
                OutputStream output = socket.getOutputStream()) {
            socket.setTcpNoDelay(true);
            for (HttpRequest request = HttpRequest.read(input); request != null; request = HttpRequest.read(input)) {
                output.write(respondTo(request));
            }
        } catch (IOException e) {
            // The client disconnected, so no response is needed.
        }
    }

    private byte[] respondTo(HttpRequest request) {
        if (request.method().equals("POST")) {
            NoOpReplies.BatchResponse batchResponse = NoOpReplies.to(request.body());
            batchResponse.messages().forEach(observer);
            return response("application/json", batchResponse.body());
        }
        // REST-AT sends the target status and expects the same status in the response.
        return response("application/txstatus", request.body());
    }

    private static byte[] response(String type, String body) {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        String head = "HTTP/1.1 200 OK\r\nContent-Type: " + type + "\r\nContent-Length: " + bytes.length + "\r\n\r\n";
        return (head + body).getBytes(StandardCharsets.UTF_8);
    }

    /** Stops accepting connections and closes the open ones. */
    @Override
    public void close() throws IOException {
        server.close();
        connections.shutdownNow();
    }
}
