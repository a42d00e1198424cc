package io.assent.participant.internal.xa.resource;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.resource.ResourceBranch;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import java.io.Closeable;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.sql.SQLException;
import javax.net.SocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * A socket factory for the PostgreSQL and MariaDB drivers that counts the round trips of each thread. A round trip is a
 * read that follows one or more writes: pgjdbc 42.7.11 writes BEGIN separately, but does not wait for its result.
 */
public final class CountingSockets extends SocketFactory {

    private static final ThreadLocal<Integer> ROUND_TRIPS = ThreadLocal.withInitial(() -> 0);

    private static final ThreadLocal<Closeable> LAST_USED = new ThreadLocal<>();

    /** Returns the connection on which this thread has last sent a request, so that a test can break it. */
    static Closeable lastUsed() {
        return LAST_USED.get();
    }

    /**
     * Returns the number of round trips with which an empty branch begins, prepares and commits. It is the minimum of
     * several branches, because the pool adds round trips for a connection that is new or has been idle.
     *
     * @param isolation the name of the pool's isolation level, or null for the database's default
     */
    static int roundTripsOfABranch(String url, @Nullable String isolation) throws SQLException {
        try (Engine counted = new Engine(url + "?socketFactory=" + CountingSockets.class.getName(), 8, isolation)) {
            int fewest = Integer.MAX_VALUE;
            for (int i = 0; i < 20; i++) {
                int before = ROUND_TRIPS.get();
                ResourceBranch branch = counted.database().branch(BranchContract.transaction());
                assertThat(branch.begin(BranchContract.writing())).isEmpty();
                assertThat(branch.prepare()).isEqualTo(PrepareResult.PREPARED);
                assertThat(branch.commitPrepared()).isTrue();
                fewest = Math.min(fewest, ROUND_TRIPS.get() - before);
            }
            return fewest;
        }
    }

    @Override
    public Socket createSocket() {
        return new Socket() {
            private volatile boolean written;

            @Override
            public InputStream getInputStream() throws IOException {
                return new FilterInputStream(super.getInputStream()) {
                    @Override
                    public int read(byte[] bytes, int offset, int length) throws IOException {
                        if (written) {
                            written = false;
                            ROUND_TRIPS.set(ROUND_TRIPS.get() + 1);
                        }
                        return in.read(bytes, offset, length);
                    }
                };
            }

            @Override
            public OutputStream getOutputStream() throws IOException {
                return new FilterOutputStream(super.getOutputStream()) {
                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        written = true;
                        LAST_USED.set(out);
                        out.write(bytes, offset, length);
                    }
                };
            }
        };
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localAddress, int localPort) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress address, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress address, int port, InetAddress localAddress, int localPort) {
        throw new UnsupportedOperationException();
    }
}
