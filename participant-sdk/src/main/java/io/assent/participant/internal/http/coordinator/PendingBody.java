package io.assent.participant.internal.http.coordinator;

import java.net.http.HttpResponse.BodySubscriber;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Flow;

/**
 * A response body that is still being received. It lets a blocking request return with the headers, so that the caller
 * can limit its wait for the body. The HTTP client's own timeout does not cover the body.
 */
final class PendingBody<T> implements BodySubscriber<CompletableFuture<T>> {

    private final BodySubscriber<T> delegate;
    private final CompletableFuture<T> body;

    PendingBody(BodySubscriber<T> delegate) {
        this.delegate = delegate;
        this.body = delegate.getBody().toCompletableFuture();
    }

    /** Returns the future content at once. Cancelling it closes the connection. */
    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // The caller waits for the inner future.
    public CompletionStage<CompletableFuture<T>> getBody() {
        return CompletableFuture.completedFuture(body);
    }

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
        delegate.onSubscribe(subscription);
        var _ = body.whenComplete((content, failure) -> {
            if (body.isCancelled()) {
                subscription.cancel();
            }
        });
    }

    @Override
    public void onNext(List<ByteBuffer> buffers) {
        delegate.onNext(buffers);
    }

    @Override
    public void onError(Throwable failure) {
        delegate.onError(failure);
    }

    @Override
    public void onComplete() {
        delegate.onComplete();
    }
}
