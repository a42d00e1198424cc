package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.BranchRefusedException;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.call.Problem;
import io.assent.participant.internal.call.RejectedWork;
import io.assent.participant.internal.propagation.RejectedWorkCheck;
import io.assent.participant.internal.propagation.UnsentContexts;
import io.assent.participant.internal.saga.ReceivedSaga;
import io.assent.participant.internal.saga.SagaHeaderOwnership;
import io.assent.participant.internal.saga.SagaRequiredException;
import io.assent.participant.internal.transaction.TransactionReceiver;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the calls of a gRPC server take part in their caller's transaction or saga. That needs two interceptors:
 *
 * <ul>
 *   <li>{@link #responses} runs outside the exception handlers, so that it sees every response.
 *   <li>{@link #handlers} runs inside authentication, so that a call that is not allowed affects no transaction.
 * </ul>
 */
public final class ServerPropagation {

    private static final Logger LOG = LoggerFactory.getLogger(ServerPropagation.class);

    private static final Context.Key<Exchange<?, ?>> EXCHANGE = Context.key("assent-exchange");

    private final TransactionReceiver transactions;
    private final SagaHeaderOwnership sagas;
    private final Predicate<String> runsCoroutines;
    private final boolean runsInServlet;
    private final UnsentContexts unsent = new UnsentContexts();
    private final RejectedWorkCheck rejectedWork = new RejectedWorkCheck();

    /**
     * Creates an instance.
     *
     * @param runsCoroutines whether the handlers of a service, given by its name, are Kotlin coroutines
     * @param runsInServlet whether the servlet container is the gRPC server
     */
    public ServerPropagation(
            TransactionReceiver transactions,
            SagaHeaderOwnership sagas,
            Predicate<String> runsCoroutines,
            boolean runsInServlet) {
        this.transactions = transactions;
        this.sagas = sagas;
        this.runsCoroutines = runsCoroutines;
        this.runsInServlet = runsInServlet;
    }

    /** Returns the interceptor of a disabled SDK, which rejects every call in a transaction. */
    public static ServerInterceptor disabled() {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                if (!TransactionReceiver.isInTransaction(new MetadataHeaders(headers))) {
                    return next.startCall(call, headers);
                }
                call.close(GrpcStatuses.of(TransactionReceiver.DISABLED), new Metadata());
                return new ServerCall.Listener<>() {};
            }
        };
    }

    public ServerInterceptor responses() {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                Exchange<Q, R> exchange = new Exchange<>(call, headers);
                ServedGrpcCall<Q, R> served = exchange.call;
                Context context = Context.current().withValue(EXCHANGE, exchange);
                return new WrappedListener<>(
                        served.inCallback(() -> Contexts.interceptCall(context, served, headers, next)),
                        served::inCallback,
                        served::onCancel);
            }
        };
    }

    public ServerInterceptor handlers() {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                Exchange<?, ?> exchange = Objects.requireNonNull(
                        EXCHANGE.get(), "A ServerInterceptorFilter must keep both of Assent's interceptors");
                return exchange.admit()
                        ? new WrappedListener<>(
                                exchange.inHandler(() -> next.startCall(call, headers)), exchange::inHandler, () -> {})
                        : new ServerCall.Listener<>() {};
            }
        };
    }

    /** One call, from its admission to its status. */
    private final class Exchange<Q, R> {

        final ServedGrpcCall<Q, R> call;
        private volatile ReceivedContexts contexts = ReceivedContexts.NONE;

        Exchange(ServerCall<Q, R> call, Metadata headers) {
            this.call = new ServedGrpcCall<>(call, headers, runsInServlet, this::beforeEnd);
        }

        /** Returns false if the call has been rejected. */
        boolean admit() {
            boolean inTransaction = TransactionReceiver.isInTransaction(call.headers());
            boolean inSaga = ReceivedSaga.isInSaga(call.headers());
            String obstacle = inTransaction || inSaga ? findObstacle() : null;
            if (obstacle != null) {
                boolean takesPart = inTransaction || (call.mayWrite() && sagas.usesSagas());
                if (takesPart) {
                    call.replaceStatus(Status.UNIMPLEMENTED.withDescription(
                            call.route() + " cannot take part in a transaction or saga, because " + obstacle));
                }
                return !takesPart;
            }
            try {
                ReceivedSaga saga = inSaga ? ReceivedSaga.receive(call, sagas) : null;
                contexts = new ReceivedContexts(inTransaction ? transactions.receive(call) : null, saga);
            } catch (ReceivedSaga.InvalidHeaderException e) {
                call.reject(e.toProblem());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return !call.hasErrorStatus();
        }

        private @Nullable String findObstacle() {
            MethodDescriptor<Q, R> method = call.getMethodDescriptor();
            if (method.getType() != MethodDescriptor.MethodType.UNARY) {
                return "it streams. Use a unary method.";
            }
            return runsCoroutines.test(String.valueOf(method.getServiceName()))
                    ? "its coroutine would run on another thread. Extend the service's Java base class instead."
                    : null;
        }

        <T extends @Nullable Object> T inHandler(Supplier<T> handler) {
            TransactionContext.Scope current = call.bind()::run;
            TransactionContext.Scope watch = UnsentContexts.isMarked(call.headers()) ? unsent.watch(call) : () -> {};
            try (current;
                    watch;
                    TransactionContext.Scope _ = contexts.enter()) {
                return handler.get();
            } catch (RuntimeException | Error e) {
                call.rejectedWork().onHandlerFailure(e, call.isCommitted());
                throw e;
            }
        }

        private void beforeEnd(ServedGrpcCall<Q, R> ending) {
            RejectedWork work = ending.rejectedWork();
            Throwable cause = ending.grpcStatus().getCause();
            if (work.handlerFailure() == null && cause != null) {
                work.onHandlerFailure(cause, /* committed= */ false); // The handler has passed it to onError.
            }
            Throwable failure = work.handlerFailure();
            if (failure != null) {
                RejectedWork.rejectionIn(failure).ifPresent(this::explain);
            }
            contexts.complete(ending);
            rejectedWork.checkStatus(ending, ending.status(), /* logged= */ true);
            rejectedWork.logRaised(ending);
        }

        /** Callers react to the type of a problem. For any other rejection, the application's own status comes first. */
        private void explain(Throwable rejection) {
            boolean unhandled = call.grpcStatus().getCode() == Status.Code.UNKNOWN;
            if (rejection instanceof BranchRefusedException refused) {
                call.reject(Problem.of(refused));
            } else if (unhandled && rejection instanceof SagaRequiredException) {
                LOG.warn("Rejected a call of {}. {}", call.route(), rejection.getMessage());
                call.replaceStatus(Status.FAILED_PRECONDITION.withDescription(rejection.getMessage()));
            } else if (unhandled && RejectedWorkCheck.callerHasContext(call.headers())) {
                LOG.error("Rejected work of a call of {}", call.route(), rejection);
                call.replaceStatus(Status.INTERNAL.withDescription(rejection.getMessage()));
            }
        }
    }
}
