package io.assent.coordinator.saga;

import java.io.ByteArrayOutputStream;
import java.net.http.HttpResponse.BodySubscriber;
import java.net.http.HttpResponse.BodySubscribers;
import java.nio.charset.StandardCharsets;

/** Keeps the start of a response body and discards the rest, so that a large body does not hide the status. */
final class BodyStart {

    private static final int MAX_BYTES = 2_048;

    private BodyStart() {}

    static BodySubscriber<String> subscriber() {
        ByteArrayOutputStream start = new ByteArrayOutputStream();
        BodySubscriber<Void> collector = BodySubscribers.ofByteArrayConsumer(chunk ->
                chunk.ifPresent(bytes -> start.write(bytes, 0, Math.min(bytes.length, MAX_BYTES - start.size()))));
        return BodySubscribers.mapping(collector, end -> start.toString(StandardCharsets.UTF_8));
    }
}
