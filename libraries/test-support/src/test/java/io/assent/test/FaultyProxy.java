package io.assent.test;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.assent.launcher.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy on 127.0.0.1 that breaks connections. A message is the result of one read from a client.
 *
 * <p>The proxy puts its own port into the server's URLs, so that a client cannot discover a way around it. Both ports
 * have five digits, so the length of a response stays the same.
 */
final class FaultyProxy implements AutoCloseable {

    /** The way in which a connection breaks. */
    enum Fault {
        /** The connection is closed before the message reaches the server. An outage also refuses new connections. */
        REFUSED,
        /** The connection is closed before the message reaches the server. */
        CLOSED,
        /** The connection is reset before the message reaches the server. */
        RESET,
        /** The server receives the message, and the connection is closed in the middle of its response. */
        CUT
    }

    private static final String HOST = "//127.0.0.1:";

    private final int target;
    private final int port = Ports.free();
    private final Set<Link> links = ConcurrentHashMap.newKeySet();
    private final AtomicLong messages = new AtomicLong();
    private volatile ServerSocket listener = listen();
    private volatile @Nullable Plan plan;

    /** A fault for the messages whose numbers are in a range. */
    private record Plan(Fault fault, long first, long last) {}

    FaultyProxy(int target) {
        this.target = target;
        acceptFrom(listener);
    }

    int port() {
        return port;
    }

    /** Passes this number of messages, and then breaks the connection of the next one. */
    void breakOnce(Fault fault, int after) {
        long number = messages.get() + after;
        plan = new Plan(fault, number, number);
    }

    /** Breaks the connection of every message, until {@link #repair}. */
    void beginOutage(Fault fault) throws IOException {
        plan = new Plan(fault, messages.get(), Long.MAX_VALUE);
        if (fault == Fault.REFUSED) {
            close();
        }
    }

    /** Ends the fault, and returns whether a message has met it. */
    boolean repair() {
        Plan ended = plan;
        plan = null;
        if (listener.isClosed()) {
            listener = listen();
            acceptFrom(listener);
        }
        return ended != null && messages.get() > ended.first();
    }

    private ServerSocket listen() {
        try {
            ServerSocket socket = new ServerSocket();
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 200);
            return socket;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void acceptFrom(ServerSocket socket) {
        Thread.startVirtualThread(() -> {
            try {
                while (true) {
                    Link link = new Link(socket.accept(), new Socket(InetAddress.getLoopbackAddress(), target));
                    links.add(link);
                    Thread.startVirtualThread(link::forwardMessages);
                    Thread.startVirtualThread(link::forwardResponses);
                }
            } catch (IOException e) {
                // The listener has been closed.
            }
        });
    }

    @Override
    public void close() throws IOException {
        listener.close();
        for (Link link : links) {
            link.client.close();
        }
    }

    private final class Link {

        private final Socket client;
        private final Socket server;
        private volatile boolean cut;

        Link(Socket client, Socket server) {
            this.client = client;
            this.server = server;
        }

        void forwardMessages() {
            try (client;
                    server) {
                server.setTcpNoDelay(true);
                byte[] buffer = new byte[65_536];
                int length;
                while ((length = client.getInputStream().read(buffer)) > 0) {
                    Fault fault = nextFault();
                    if (fault != null && fault != Fault.CUT) {
                        client.setSoLinger(fault == Fault.RESET, 0);
                        return;
                    }
                    cut = cut || fault == Fault.CUT;
                    server.getOutputStream().write(buffer, 0, length);
                }
            } catch (IOException e) {
                // The other direction has closed the sockets.
            } finally {
                links.remove(this);
            }
        }

        private @Nullable Fault nextFault() {
            long number = messages.getAndIncrement();
            Plan current = plan;
            return current != null && number >= current.first() && number <= current.last() ? current.fault() : null;
        }

        void forwardResponses() {
            try (client;
                    server) {
                client.setTcpNoDelay(true);
                byte[] buffer = new byte[65_536];
                int length;
                while ((length = server.getInputStream().read(buffer)) > 0) {
                    if (cut) {
                        client.getOutputStream().write(buffer, 0, length / 2);
                        return;
                    }
                    String response = new String(buffer, 0, length, ISO_8859_1);
                    client.getOutputStream()
                            .write(response.replace(HOST + target, HOST + port).getBytes(ISO_8859_1));
                }
            } catch (IOException e) {
                // The other direction has closed the sockets.
            }
        }
    }
}
