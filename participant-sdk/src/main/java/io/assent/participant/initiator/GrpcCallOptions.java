package io.assent.participant.initiator;

import io.grpc.CallOptions;

/**
 * The options that mark a gRPC call. They have no effect outside a transaction.
 *
 * {@snippet :
 * stock.withOption(GrpcCallOptions.OPTIONAL_CALL, true).take(request);
 * }
 *
 * @since 0.1.0
 */
public final class GrpcCallOptions {

    /** Makes a call an {@link OptionalCall}. Its work is undone if it ends with any other status than {@code OK}. */
    public static final CallOptions.Key<Boolean> OPTIONAL_CALL =
            CallOptions.Key.createWithDefault("assent-optional-call", false);

    /** Makes a call the {@link LastCall} to its participant. */
    public static final CallOptions.Key<Boolean> LAST_CALL =
            CallOptions.Key.createWithDefault("assent-last-call", false);

    private GrpcCallOptions() {}
}
