package io.assent.participant.internal.propagation.grpc;

import io.grpc.ForwardingServerCallListener;
import io.grpc.ServerCall;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Runs each callback in which a handler can work within a wrapper. */
final class WrappedListener<Q> extends ForwardingServerCallListener.SimpleForwardingServerCallListener<Q> {

    private final Consumer<Supplier<Boolean>> wrapper;
    private final Runnable afterCancel;

    WrappedListener(ServerCall.Listener<Q> listener, Consumer<Supplier<Boolean>> wrapper, Runnable afterCancel) {
        super(listener);
        this.wrapper = wrapper;
        this.afterCancel = afterCancel;
    }

    private void run(Runnable callback) {
        wrapper.accept(() -> {
            callback.run();
            return true;
        });
    }

    @Override
    public void onMessage(Q message) {
        run(() -> super.onMessage(message));
    }

    @Override
    public void onHalfClose() {
        run(super::onHalfClose);
    }

    @Override
    public void onReady() {
        run(super::onReady);
    }

    @Override
    public void onCancel() {
        try {
            super.onCancel();
        } finally {
            afterCancel.run();
        }
    }
}
