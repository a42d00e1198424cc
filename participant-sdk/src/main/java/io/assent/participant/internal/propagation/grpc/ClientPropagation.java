package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.internal.call.CallHeaders;
import io.assent.participant.internal.call.CallRequest;
import io.assent.participant.internal.propagation.Caller;
import io.assent.participant.internal.propagation.OutgoingCall;
import io.assent.participant.internal.propagation.Propagator;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Propagates the current transaction and saga in the calls of one gRPC channel. It must be the channel's outermost
 * interceptor, so that all others also run for a call that is sent again to a particular instance.
 */
final class ClientPropagation implements ClientInterceptor {

    /** Marks an attempt on the channel to an instance, which has this interceptor too. */
    static final CallOptions.Key<Boolean> PROPAGATED = CallOptions.Key.createWithDefault("assent-propagated", false);

    private static final Pattern WITH_PORT = Pattern.compile(".*:\\d+");

    private final Propagator propagator;
    private final BiFunction<URI, String, Channel> instances;
    private final ScheduledExecutorService timer;

    /**
     * Creates the interceptor.
     *
     * @param instances returns a channel like this one to the instance at a URI, given this channel's authority
     */
    ClientPropagation(
            Propagator propagator, BiFunction<URI, String, Channel> instances, ScheduledExecutorService timer) {
        this.propagator = propagator;
        this.instances = instances;
        this.timer = timer;
    }

    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        if (options.getOption(PROPAGATED)) {
            return next.newCall(method, options);
        }
        Caller caller = Caller.current();
        CallRequest request = new CallRequest("gRPC", uriOf(next.authority(), method), !method.isSafe(), URI::toString);
        Function<CallHeaders, OutgoingCall> rules = headers -> propagator.start(caller, request, headers);
        if (method.getType() == MethodDescriptor.MethodType.UNARY && propagator.carriesContext(caller, request.uri())) {
            Function<URI, Channel> channels =
                    uri -> uri.equals(request.uri()) ? next : instances.apply(uri, next.authority());
            return new UnaryCall<>(method, options, channels, rules, timer);
        }
        return new PlainCall<>(next.newCall(method, options), rules);
    }

    /** The authority of a Unix domain socket is its path. */
    private static URI uriOf(String authority, MethodDescriptor<?, ?> method) {
        String host = authority.contains("/") ? "localhost" : authority;
        String port = WITH_PORT.matcher(host).matches() ? "" : ":443";
        try {
            return new URI("grpc", host + port, "/" + method.getFullMethodName(), null, null);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("The authority of a channel is invalid: " + authority, e);
        }
    }
}
