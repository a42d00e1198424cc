package io.assent.transport;

import java.io.IOException;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow.Subscription;
import org.jspecify.annotations.Nullable;

/** Reads a response body into memory up to a size limit. A larger response fails, and its connection is closed. */
public final class BoundedBody implements BodySubscriber<byte[]> {

    private final BodySubscriber<byte[]> delegate = BodySubscribers.ofByteArray();
    private final long limit;
    private long received;
    private boolean limitExceeded;
    private @Nullable Subscription subscription;

    /** Signals that a response exceeded the size limit. */
    public static final class TooLongException extends IOException {
        TooLongException(long limit) {
            super("The response exceeds " + limit + " bytes");
        }
    }

    /**
     * Creates a subscriber with the given size limit.
     *
     * @param limit the maximum size of the body in bytes
     */
    public BoundedBody(long limit) {
        this.limit = limit;
    }

    @Override
    public CompletionStage<byte[]> getBody() {
        return delegate.getBody();
    }

    @Override
    public void onSubscribe(Subscription newSubscription) {
        subscription = newSubscription;
        delegate.onSubscribe(newSubscription);
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        if (limitExceeded) {
            return;
        }
        received += buffers.stream().mapToLong(ByteBuffer::remaining).sum();
        if (received <= limit) {
            delegate.onNext(buffers);
            return;
        }
        limitExceeded = true;
        if (subscription != null) {
            subscription.cancel();
        }
        delegate.onError(new TooLongException(limit));
    }

    @Override
    public void onError(Throwable error) {
        if (!limitExceeded) {
            delegate.onError(error);
        }
    }

    @Override
    public void onComplete() {
        if (!limitExceeded) {
            delegate.onComplete();
        }
    }
}
