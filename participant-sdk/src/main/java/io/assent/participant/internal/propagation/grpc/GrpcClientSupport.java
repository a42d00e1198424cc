package io.assent.participant.internal.propagation.grpc;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.propagation.Propagator;
import io.grpc.ManagedChannelBuilder;
import java.util.concurrent.ScheduledThreadPoolExecutor;

/** Creates the interceptor of each channel, and owns what they share. */
public final class GrpcClientSupport implements AutoCloseable {

    private final Propagator propagator;
    private final InstanceChannels instances = new InstanceChannels();

    /** Runs the deadlines and pauses. The common pool could be busy with the very calls that wait for them. */
    private final ScheduledThreadPoolExecutor timer =
            new ScheduledThreadPoolExecutor(1, BackgroundThreads.platform("assent-grpc-timer-"));

    public GrpcClientSupport(Propagator propagator) {
        this.propagator = propagator;
        timer.setRemoveOnCancelPolicy(true);
    }

    /**
     * Adds the interceptor to a channel.
     *
     * @param target the target for which the builder was created
     */
    public void addTo(ManagedChannelBuilder<?> builder, String target) {
        builder.intercept(new ClientPropagation(
                propagator, (instance, authority) -> instances.to(instance, builder, target, authority), timer));
    }

    @Override
    public void close() {
        instances.close();
        timer.shutdown();
    }
}
