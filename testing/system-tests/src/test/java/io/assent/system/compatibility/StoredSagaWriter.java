package io.assent.system.compatibility;

import io.assent.launcher.Polling;
import io.assent.system.Timeouts;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Leaves sagas in each phase for a data set. A backup also writes a checkpoint, so the sagas before it are in both, and
 * those after it are only in the log.
 */
final class StoredSagaWriter {

    /** The longest time limit, so that the active sagas of a data set are still active years later. */
    private static final Duration TIME_LIMIT = Duration.ofDays(3_650);

    private static final String EXTENDED = "extended-in-log";

    private final StoredDataCluster cluster;
    private final List<StoredData.Saga> index = new ArrayList<>();
    private @Nullable SagaClient extended;

    StoredSagaWriter(StoredDataCluster cluster) {
        this.cluster = cluster;
    }

    List<StoredData.Saga> index() {
        return List.copyOf(index);
    }

    void storeBeforeBackup() {
        storeEachPhase("-in-checkpoint", true);
        extended = start(EXTENDED, "flight");
    }

    void storeAfterBackup() {
        storeEachPhase("-in-log", false);
        SagaClient saga = Objects.requireNonNull(extended);
        join(saga, EXTENDED, "room");
        addToIndex(saga, "Active", compensations("room", "flight"), compensations("flight"));
    }

    private void storeEachPhase(String suffix, boolean inBackup) {
        addToIndex(start("active" + suffix, "flight", "room"), "Active", inBackup, "room", "flight");

        SagaClient parent = start("nested" + suffix, "flight");
        SagaClient nested = parent.startNested();
        join(nested, "nested" + suffix, "room");
        nested.end("close");
        nested.awaitState("Closed");
        join(parent.startNested(), "nested" + suffix, "car");
        addToIndex(parent, "Active", inBackup, "car", "room", "flight");

        addToIndex(cancelWithFailingRoom("cancelling" + suffix, 503), "Cancelling", inBackup, "room", "flight");
        addToIndex(cancelWithFailingRoom("failed" + suffix, 409), "FailedToCancel", inBackup, "room");

        SagaClient closed = start("closed" + suffix, "flight");
        closed.end("close");
        addToIndex(closed, "Closed", inBackup);

        SagaClient cancelled = start("cancelled" + suffix, "flight");
        cancelled.end("cancel");
        addToIndex(cancelled, "Cancelled", inBackup);
    }

    /** Returns a saga whose last step has been compensated, and whose middle one responds with the status. */
    private SagaClient cancelWithFailingRoom(String name, int status) {
        SagaClient saga = start(name, "flight", "room", "car");
        cluster.proxy().failStep(name, "room", status);
        saga.end("cancel");
        Polling.until(
                "the room has been called",
                Timeouts.CONDITION,
                () -> cluster.proxy().callbacksOf(name).containsAll(compensations("room")));
        return saga;
    }

    private SagaClient start(String name, String... steps) {
        SagaClient saga = SagaClient.start(cluster, "ClientID=" + name + "&TimeLimit=" + TIME_LIMIT.toMillis());
        Stream.of(steps).forEach(step -> join(saga, name, step));
        return saga;
    }

    private static void join(SagaClient saga, String name, String step) {
        saga.join(ParticipantProxy.linksOf(name, step), dataOf(step));
    }

    private static String dataOf(String step) {
        return "booking-of-" + step;
    }

    private static List<String> compensations(String... steps) {
        return Stream.of(steps)
                .map(step -> "compensate " + step + " " + dataOf(step))
                .toList();
    }

    private void addToIndex(SagaClient saga, String state, boolean inBackup, String... uncompensated) {
        List<String> callbacks = compensations(uncompensated);
        addToIndex(saga, state, callbacks, inBackup ? callbacks : null);
    }

    private void addToIndex(SagaClient saga, String state, List<String> callbacks, @Nullable List<String> restored) {
        saga.awaitState(state);
        String name = Objects.requireNonNull(saga.summary("name"));
        index.add(new StoredData.Saga(name, saga.path(), state, saga.summary("deadline"), callbacks, restored));
    }
}
