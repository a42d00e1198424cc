package io.assent.system.healthy;

import io.assent.launcher.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** TCP proxies on loopback that delay the data in both directions, and lose nothing. */
final class SlowNetwork implements AutoCloseable {

    private static final int MAX_QUEUED_CHUNKS = 256;

    private final List<ServerSocket> listeners = new ArrayList<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private volatile boolean slow;

    /** The bytes of one read, or none at the end of the stream, and the time at which they arrive. */
    @SuppressWarnings("ArrayRecordComponent") // Chunks are never compared.
    private record Chunk(byte[] bytes, long dueNanos) {}

    /** Begins the delays. The servers start without them. */
    void slowDown() {
        slow = true;
    }

    /** Returns a URL that leads to the same server through a new proxy. */
    URI proxy(URI server) {
        return proxy(server, 0);
    }

    /** Returns such a URL for a distant server, whose data takes this much longer in each direction. */
    URI proxy(URI server, long distanceMillis) {
        int port = Ports.free();
        proxy(port, server.getHost(), server.getPort(), distanceMillis);
        return URI.create(server.toString().replace(":" + server.getPort(), ":" + port));
    }

    /** Forwards a port of 127.0.0.1. */
    void proxy(int port, String targetHost, int targetPort, long distanceMillis) {
        try {
            ServerSocket listener = new ServerSocket(port, 200, InetAddress.getLoopbackAddress());
            listeners.add(listener);
            threads.execute(() -> accept(listener, targetHost, targetPort, distanceMillis));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void accept(ServerSocket listener, String host, int port, long distanceMillis) {
        try {
            while (true) {
                Socket client = listener.accept();
                threads.execute(() -> connect(client, host, port, distanceMillis));
            }
        } catch (IOException e) {
            // The network has been closed.
        }
    }

    private void connect(Socket client, String host, int port, long distanceMillis) {
        try (client;
                Socket server = new Socket(host, port);
                ExecutorService directions = Executors.newVirtualThreadPerTaskExecutor()) {
            for (List<Socket> ends : List.of(List.of(client, server), List.of(server, client))) {
                BlockingQueue<Chunk> inFlight = new ArrayBlockingQueue<>(MAX_QUEUED_CHUNKS);
                ends.getLast().setTcpNoDelay(true);
                directions.execute(() -> receive(ends.getFirst(), inFlight, distanceMillis));
                directions.execute(() -> deliver(inFlight, ends.getLast()));
            }
        } catch (IOException e) {
            // The server does not listen yet.
        }
    }

    private void receive(Socket from, BlockingQueue<Chunk> inFlight, long distanceMillis) {
        byte[] buffer = new byte[16_384];
        try {
            int length;
            do {
                length = read(from, buffer);
                long due =
                        System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(slow ? distanceMillis + jitterMillis() : 0);
                inFlight.put(new Chunk(Arrays.copyOf(buffer, length), due));
            } while (length > 0);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns the number of bytes, which is 0 if the connection has ended in any way. */
    private static int read(Socket from, byte[] buffer) {
        try {
            InputStream input = from.getInputStream();
            return Math.max(0, input.read(buffer));
        } catch (IOException e) {
            return 0;
        }
    }

    /** Returns a few milliseconds, sometimes a spike, and rarely a stall such as a retransmission causes. */
    private static long jitterMillis() {
        ThreadLocalRandom random = ThreadLocalRandom.current();
        double rarity = random.nextDouble();
        return random.nextLong(1, rarity < 0.0005 ? 1_500 : rarity < 0.05 ? 80 : 10);
    }

    private static void deliver(BlockingQueue<Chunk> inFlight, Socket to) {
        try {
            while (true) {
                Chunk chunk = inFlight.take();
                while (chunk.dueNanos() - System.nanoTime() > 0
                        && !Thread.currentThread().isInterrupted()) {
                    LockSupport.parkNanos(chunk.dueNanos() - System.nanoTime());
                }
                if (chunk.bytes().length == 0) {
                    to.shutdownOutput();
                    return;
                }
                to.getOutputStream().write(chunk.bytes());
            }
        } catch (IOException e) {
            // The receiver has closed the connection, which the other direction reports to the sender.
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    @Override
    public void close() throws IOException {
        for (ServerSocket listener : listeners) {
            listener.close();
        }
        threads.shutdownNow();
    }
}
