package io.assent.benchmarks.peer;

import java.net.URI;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Tracks which steps of the sagas in progress have yet to receive {@code complete}. Thread-safe. */
final class Completions {

    /** The start of the path of every link. */
    static final String PREFIX = "/steps/";

    private static final String COMPLETE = "/complete";

    private final AtomicLong numbers = new AtomicLong();
    private final Set<String> awaited = ConcurrentHashMap.newKeySet();

    /** A step with links of its own. Closing it ends the tracking. */
    final class Step implements AutoCloseable {

        private final String path = PREFIX + numbers.incrementAndGet();

        /** Returns the {@code Link} header with which the step joins a saga. */
        String links(URI base) {
            URI url = base.resolve(path);
            return "<" + url + "/compensate>; rel=\"compensate\",<" + url + COMPLETE + ">; rel=\"complete\"";
        }

        boolean isCompleted() {
            return !awaited.contains(path + COMPLETE);
        }

        @Override
        public void close() {
            awaited.remove(path + COMPLETE);
        }
    }

    /** Returns a new step, which has not completed. */
    Step expect() {
        Step step = new Step();
        awaited.add(step.path + COMPLETE);
        return step;
    }

    /** Records a PUT request to a link. */
    void received(String path) {
        awaited.remove(path);
    }
}
