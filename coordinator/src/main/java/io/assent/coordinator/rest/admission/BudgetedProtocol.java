package io.assent.coordinator.rest.admission;

import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import org.apache.coyote.Processor;
import org.apache.coyote.http11.Http11NioProtocol;
import org.apache.coyote.http11.Http11Processor;
import org.apache.tomcat.util.net.AbstractEndpoint.Handler.SocketState;
import org.apache.tomcat.util.net.NioEndpoint;
import org.apache.tomcat.util.net.SocketWrapperBase;
import org.jspecify.annotations.Nullable;

/**
 * Tomcat's HTTP protocol, with connections that count toward the {@link HeapBudget}. Tomcat instantiates this class by
 * name.
 *
 * <p>Tomcat itself limits only the number of connections. It keeps a request's buffers without a thread until the
 * headers are complete, and at its limit it keeps idle connections while a health probe waits to be accepted.
 */
public final class BudgetedProtocol extends Http11NioProtocol {

    private static final int PLAIN_CONNECTION_BYTES = 20 * 1024;
    private static final int TLS_CONNECTION_BYTES = 80 * 1024;

    /** The part of the connections' share that requests with incomplete headers may hold, as a divisor. */
    private static final int INCOMPLETE_SHARE = 4;

    /** The number of such requests that are kept however full the heap is. */
    private static final int GUARANTEED_INCOMPLETE = 8;

    /** How long a connection may be silent while the server cannot accept another one. */
    private static final int CROWDED_TIMEOUT_MILLIS = 1_000;

    /** How long a request in a reserved slot may be silent, because health probes wait for that slot. */
    private static final int RESERVED_SLOT_TIMEOUT_MILLIS = 100;

    private static final Duration ACCEPT_PAUSE = Duration.ofMillis(20);

    private final BudgetedEndpoint endpoint;

    public BudgetedProtocol() {
        this(new BudgetedEndpoint());
    }

    private BudgetedProtocol(BudgetedEndpoint endpoint) {
        super(endpoint);
        this.endpoint = endpoint;
    }

    /** Must be called before the server starts. */
    void setAdmission(Admission admission) {
        endpoint.admission = admission;
        admission.budget().countConnections(endpoint::bytes);
    }

    /** Limits the buffers that are kept for later requests to half of those that may be in use. */
    @Override
    public int getProcessorCache() {
        long limit = endpoint.admission().budget().limit(HeapBudget.Use.SHORT_REQUEST) / HeapBudget.REQUEST_BYTES / 2;
        return (int) Math.min(super.getProcessorCache(), limit);
    }

    /** Closes a connection after its response while others wait to be accepted. */
    @Override
    public int getMaxKeepAliveRequests() {
        return endpoint.crowded ? 1 : super.getMaxKeepAliveRequests();
    }

    /** Returns the timeout for reading the current thread's request. */
    @Override
    public int getConnectionTimeout() {
        Admission admission = endpoint.admission;
        return admission != null && admission.lacksPermit()
                ? RESERVED_SLOT_TIMEOUT_MILLIS
                : super.getConnectionTimeout();
    }

    @Override
    protected Processor createProcessor() {
        return new Http11Processor(this, getAdapter()) {
            @Override
            public SocketState service(SocketWrapperBase<?> socket) throws IOException {
                endpoint.incomplete.remove(socket);
                SocketState state = super.service(socket);
                boolean awaitsHeaders = state == SocketState.LONG && !isAsync();
                return awaitsHeaders && !endpoint.addIncomplete(socket) ? SocketState.CLOSED : state;
            }
        };
    }

    private static final class BudgetedEndpoint extends NioEndpoint {

        /** The connections whose request has incomplete headers. */
        private final Set<SocketWrapperBase<?>> incomplete = ConcurrentHashMap.newKeySet();

        private volatile @Nullable Admission admission;
        private volatile boolean crowded;

        private Admission admission() {
            return Objects.requireNonNull(admission, "The protocol has no admission");
        }

        /** Makes the accepting thread wait until there is room for a connection, and makes that room. */
        @Override
        protected void countUpOrAwaitConnection() throws InterruptedException {
            while (isRunning() && !isPaused() && !hasRoom()) {
                crowded = true;
                getConnections().forEach(BudgetedEndpoint::shortenTimeout);
                Thread.sleep(ACCEPT_PAUSE);
            }
            crowded = false;
            super.countUpOrAwaitConnection();
        }

        /**
         * Skips a connection on which a thread works. Its read would keep the earlier timeout, and the task that
         * reports the new one would wait for that read while it holds a permit or a reserved slot.
         */
        private static void shortenTimeout(SocketWrapperBase<?> socket) {
            long timeout = socket.getReadTimeout();
            Lock lock = socket.getLock();
            if ((timeout <= 0 || timeout > CROWDED_TIMEOUT_MILLIS) && lock.tryLock()) {
                try {
                    socket.setReadTimeout(CROWDED_TIMEOUT_MILLIS);
                } finally {
                    lock.unlock();
                }
            }
        }

        private boolean hasRoom() {
            int open = connections.size();
            return (getMaxConnections() < 0 || open < getMaxConnections())
                    && admission().budget().allowsConnection(open);
        }

        private boolean addIncomplete(SocketWrapperBase<?> socket) {
            HeapBudget budget = admission().budget();
            return incompleteBytes() < budget.connectionShare() / INCOMPLETE_SHARE
                    && (incomplete.size() < GUARANTEED_INCOMPLETE || budget.fitsInHeap())
                    && incomplete.add(socket);
        }

        private long bytes() {
            long each = isSSLEnabled() ? TLS_CONNECTION_BYTES : PLAIN_CONNECTION_BYTES;
            return connections.size() * each + incompleteBytes();
        }

        private long incompleteBytes() {
            if (incomplete.isEmpty()) {
                return 0;
            }
            incomplete.removeIf(SocketWrapperBase::isClosed);
            return (long) incomplete.size() * HeapBudget.REQUEST_BYTES;
        }
    }
}
