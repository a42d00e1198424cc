package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallRejectedException;
import io.assent.participant.internal.call.CallResult;
import io.assent.participant.internal.propagation.OutgoingCall;
import io.assent.participant.internal.propagation.ReceivedProblem;
import io.assent.protocol.api.ProblemType;
import io.grpc.ClientCall;
import io.grpc.ForwardingClientCall;
import io.grpc.ForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.Status;
import java.util.function.Function;

/**
 * A call that passes through unbuffered, and only gets the headers that its rules add. A streaming call that would have
 * to take part in a transaction or saga is rejected, because the application sees its messages before the trailers say
 * what the called service has done.
 */
final class PlainCall<Q, R> extends ForwardingClientCall.SimpleForwardingClientCall<Q, R> {

    private final Function<CallHeaders, OutgoingCall> starter;

    PlainCall(ClientCall<Q, R> call, Function<CallHeaders, OutgoingCall> starter) {
        super(call);
        this.starter = starter;
    }

    @Override
    public void start(Listener<R> listener, Metadata metadata) {
        MetadataHeaders headers = new MetadataHeaders(metadata);
        try (OutgoingCall rules = starter.apply(headers)) {
            if (rules.takesPart()) {
                CallRejectedException rejection = new CallRejectedException(
                        "the streaming call " + rules.uri() + " cannot take part in a transaction or saga",
                        "Use a unary method. For independent work, make the call within TransactionContext.suspend()"
                                + " or SagaContext.suspend().");
                rules.onFailure(new CallResult.NeverSent(rejection));
                throw rejection;
            }
            rules.beforeSend(headers);
            super.start(reportingProblem(listener, rules, headers), metadata);
        }
    }

    private Listener<R> reportingProblem(Listener<R> listener, OutgoingCall rules, CallHeaders sent) {
        return new ForwardingClientCallListener.SimpleForwardingClientCallListener<>(listener) {
            @Override
            public void onClose(Status status, Metadata metadata) {
                MetadataHeaders trailers = new MetadataHeaders(metadata);
                ProblemType type = trailers.problemType();
                if (type != null) {
                    rules.onProblem(new ReceivedProblem(type, null, ""), sent);
                    trailers.removeReports();
                }
                super.onClose(status, metadata);
            }
        };
    }
}
