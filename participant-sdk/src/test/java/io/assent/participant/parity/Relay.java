package io.assent.participant.parity;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Forwards TCP connections to a local port. One connection can be made to fall silent. */
final class Relay implements AutoCloseable {

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<Socket> sockets = new CopyOnWriteArrayList<>();
    private final AtomicReference<@Nullable String> trigger = new AtomicReference<>();
    private final String url;

    /** Starts a relay to the server of this JDBC URL. */
    Relay(String jdbcUrl) throws IOException {
        int port = URI.create(jdbcUrl.substring("jdbc:".length())).getPort();
        url = jdbcUrl.replace(":" + port + "/", ":" + listener.getLocalPort() + "/");
        Thread.ofVirtual().start(() -> accept(port));
    }

    String url() {
        return url;
    }

    /** The next connection that sends this text stays open and forwards nothing from then on. */
    void fallSilentAt(String text) {
        trigger.set(text);
    }

    boolean isArmed() {
        return trigger.get() != null;
    }

    private void accept(int port) {
        try {
            while (true) {
                Socket near = listener.accept();
                Socket far = new Socket(InetAddress.getLoopbackAddress(), port);
                sockets.addAll(List.of(near, far));
                Thread.ofVirtual().start(() -> forward(near, far));
                Thread.ofVirtual().start(() -> forward(far, near));
            }
        } catch (IOException e) {
            // The relay has been closed.
        }
    }

    private void forward(Socket from, Socket to) {
        byte[] buffer = new byte[65_536];
        try {
            to.setTcpNoDelay(true);
            for (int count = from.getInputStream().read(buffer);
                    count > 0;
                    count = from.getInputStream().read(buffer)) {
                String text = trigger.get();
                if (text != null
                        && new String(buffer, 0, count, UTF_8).contains(text)
                        && trigger.compareAndSet(text, null)) {
                    return;
                }
                to.getOutputStream().write(buffer, 0, count);
            }
            to.close();
        } catch (IOException e) {
            // One side has closed the connection.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        dropConnections();
    }

    /** Closes the current connections. New ones are still accepted. */
    void dropConnections() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
    }
}
