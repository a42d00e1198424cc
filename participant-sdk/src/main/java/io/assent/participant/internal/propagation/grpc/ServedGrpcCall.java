package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallStatus;
import io.assent.participant.internal.call.Problem;
import io.assent.participant.internal.call.RejectedWork;
import io.assent.participant.internal.call.ServedCall;
import io.assent.participant.internal.context.CurrentCall;
import io.assent.participant.internal.propagation.RejectedWorkCheck;
import io.assent.participant.internal.saga.ReceivedSaga;
import io.assent.participant.internal.state.BranchField;
import io.assent.participant.saga.SagaContext;
import io.assent.protocol.api.Headers;
import io.assent.protocol.api.ProblemType;
import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import java.net.URI;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A call that a gRPC server has received. It can <i>hold</i> the response, which is then sent only when the handler has
 * returned and the rules have seen it.
 *
 * <p>A handler completes its response inside its {@code @Branch}, {@code @DistributedTransactional} or {@code @Saga}
 * method, before that method's work has committed. If the method then throws, the exception handler closes the call a
 * second time, and that error replaces the held response. This class is thread-safe.
 */
final class ServedGrpcCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R>
        implements ServedCall, CurrentCall {

    private final CallHeaders headers;
    private final boolean runsInServlet;
    private final Consumer<ServedGrpcCall<Q, R>> beforeEnd;
    private final RejectedWork rejectedWork = new RejectedWork();
    private final MetadataHeaders reports = new MetadataHeaders(new Metadata());

    private boolean held;
    private boolean inCallback;
    private boolean sentHeaders;

    /** Whether {@link #end} has begun, after which the application can no longer change the response. */
    private boolean ending;

    private volatile boolean committed;
    private @Nullable Metadata responseHeaders;
    private @Nullable R message;
    private volatile @Nullable Status status;
    private Metadata trailers = new Metadata();

    /**
     * Creates the call.
     *
     * @param beforeEnd runs once, just before the status is sent, and can still change it
     */
    ServedGrpcCall(
            ServerCall<Q, R> call, Metadata metadata, boolean runsInServlet, Consumer<ServedGrpcCall<Q, R>> beforeEnd) {
        super(call);
        this.headers = MetadataHeaders.copyOf(metadata);
        this.runsInServlet = runsInServlet;
        this.beforeEnd = beforeEnd;
        this.held = RejectedWorkCheck.callerHasContext(headers) || ReceivedSaga.isInSaga(headers);
    }

    /** Runs a callback of the server. A held response that the callback completes is sent afterwards. */
    <T extends @Nullable Object> T inCallback(Supplier<T> callback) {
        synchronized (this) {
            inCallback = true;
        }
        try {
            return callback.get();
        } catch (RuntimeException | Error e) {
            if (isHeld()) {
                close(Status.UNKNOWN.withCause(e), new Metadata());
            }
            throw e;
        } finally {
            synchronized (this) {
                inCallback = false;
            }
            endIfComplete();
        }
    }

    /** A response is also held if the thread that produces it has begun a transaction or saga itself. */
    private synchronized boolean isHeld() {
        held |= !committed && inCallback && (TransactionContext.current() != null || SagaContext.current() != null);
        return held;
    }

    private boolean holdsMessage() {
        return getMethodDescriptor().getType().serverSendsOneMessage() && isHeld();
    }

    @Override
    public synchronized void sendHeaders(Metadata metadata) {
        if (holdsMessage()) {
            responseHeaders = metadata;
        } else {
            sentHeaders = true;
            super.sendHeaders(metadata);
        }
    }

    @Override
    public synchronized void sendMessage(R response) {
        if (holdsMessage()) {
            message = response;
        } else {
            super.sendMessage(response);
        }
    }

    @Override
    public void close(Status newStatus, Metadata newTrailers) {
        boolean waits;
        synchronized (this) {
            if (ending) {
                return;
            }
            status = newStatus;
            trailers = newTrailers;
            waits = isHeld() && inCallback;
        }
        if (!waits) {
            end();
        }
    }

    private void endIfComplete() {
        if (status != null) {
            end();
        }
    }

    /** Ends a call that its caller has given up before the handler has responded. */
    void onCancel() {
        if (status == null && isHeld()) {
            close(Status.CANCELLED, new Metadata());
        }
    }

    private void end() {
        synchronized (this) {
            if (ending) {
                return;
            }
            ending = true;
        }
        boolean checked = false;
        try {
            beforeEnd.accept(this);
            checked = true;
        } finally {
            send(checked ? grpcStatus() : Status.INTERNAL);
        }
    }

    private synchronized void send(Status last) {
        committed = true;
        // An error without headers is one that the caller's channel may retry.
        if (responseHeaders != null && (last.isOk() || message == null)) {
            super.sendHeaders(responseHeaders);
        } else if (runsInServlet && !reports.metadata().keys().isEmpty() && !sentHeaders) {
            super.sendHeaders(new Metadata()); // Tomcat loses the trailers of a response without headers.
        }
        if (message != null && last.isOk()) {
            super.sendMessage(message);
        }
        MetadataHeaders all = MetadataHeaders.copyOf(trailers);
        all.removeReports();
        all.metadata().merge(reports.metadata());
        super.close(last, all.metadata());
    }

    Status grpcStatus() {
        return Objects.requireNonNullElse(status, Status.OK);
    }

    /** Sets the status, also while the call is ending. */
    void replaceStatus(Status replacement) {
        status = replacement;
    }

    @Override
    public CallHeaders headers() {
        return headers;
    }

    @Override
    public @Nullable String header(String name) {
        return headers.first(name);
    }

    @Override
    public boolean mayWrite() {
        return !getMethodDescriptor().isSafe();
    }

    @Override
    public String target() {
        return route();
    }

    @Override
    public String route() {
        return getMethodDescriptor().getFullMethodName();
    }

    @Override
    public String address() {
        return String.valueOf(getAuthority());
    }

    @Override
    public RejectedWork rejectedWork() {
        return rejectedWork;
    }

    @Override
    public boolean isCommitted() {
        return committed;
    }

    @Override
    public CallStatus status() {
        return GrpcStatuses.of(grpcStatus());
    }

    @Override
    public boolean hasErrorStatus() {
        return !grpcStatus().isOk();
    }

    @Override
    public void setHeader(String name, String value) {
        reports.set(name, value);
    }

    @Override
    public void preventCaching() {
        // Every gRPC call is a POST request, which no cache replays.
    }

    @Override
    public void fail() {
        replaceStatus(Status.INTERNAL);
    }

    @Override
    public synchronized void reset() {
        trailers = new Metadata();
    }

    @Override
    public void reject(Problem problem) {
        replaceStatus(GrpcStatuses.of(problem));
        reports.set(MetadataHeaders.PROBLEM, problem.type().urn());
        if (problem.type() == ProblemType.BRANCH_ELSEWHERE && problem.holder() != null) {
            addressOf(problem.holder()).ifPresent(address -> reports.set(MetadataHeaders.INSTANCE, address));
        }
    }

    /** A problem names the holder of a branch by its URL. The caller has sent that instance's address with the branch. */
    private Optional<String> addressOf(URI holder) {
        return BranchField.readLive(headers.all(Headers.BRANCHES)).stream()
                .filter(branch -> branch.isAt(holder.toString()))
                .flatMap(branch -> Stream.ofNullable(branch.address()))
                .findFirst();
    }
}
