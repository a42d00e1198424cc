package io.assent.participant.internal.saga;

import io.assent.participant.internal.concurrent.BackgroundThreads;
import io.assent.participant.internal.saga.SagaKeyTable.Row;
import io.assent.participant.saga.SagaOutcomeUnknownException;
import io.assent.participant.saga.SagaStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * Deletes the {@link SagaKeyTable} rows of the sagas that the coordinators have forgotten (rule S21).
 *
 * <p>The coordinators forget sagas in the order in which the sagas finish, which is roughly the order of the rows'
 * {@code checkAt} times. The cleanup therefore asks only about the oldest rows, and stops when it reaches finished
 * sagas that the coordinators still retain. It postpones the check of an unfinished saga, and of a retained saga whose
 * row precedes that of a forgotten one. This moves their rows to the end of the order, so that a long or failed saga
 * does not hold up the rest.
 */
record SagaKeyCleanup(SagaKeyTable table, LraRequests requests) {

    /** The number of rows in one transaction, and of concurrent requests. */
    private static final int BATCH = 32;

    private static final Duration POSTPONEMENT = Duration.ofDays(1);

    private enum Finding {

        /** The coordinators no longer know the saga. */
        FORGOTTEN,

        /** The saga has finished, and the coordinators will forget it when their retention has passed. */
        RETAINED,

        /** The saga is running, waits to be resumed or needs an operator, or its outcome is unknown. */
        UNFINISHED
    }

    /**
     * Checks the oldest rows, and returns whether further ones may be ready for deletion. That is assumed if more than
     * half of a full batch has been deleted or postponed.
     */
    boolean cleanBatch() {
        Instant now = Instant.now();
        List<Row> rows = table.oldest(BATCH).stream()
                .filter(row -> row.checkAt() <= now.toEpochMilli())
                .toList();
        List<Finding> findings = checkAll(rows);
        int lastForgotten = findings.lastIndexOf(Finding.FORGOTTEN);
        List<Row> forgotten = new ArrayList<>();
        List<Row> postponed = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            // A retained saga is out of order if the saga of a later row is already forgotten.
            boolean outOfOrder = i < lastForgotten;
            if (findings.get(i) == Finding.FORGOTTEN) {
                forgotten.add(rows.get(i));
            } else if (findings.get(i) == Finding.UNFINISHED || outOfOrder) {
                postponed.add(rows.get(i));
            }
        }
        int handled = forgotten.size() + postponed.size();
        if (handled > 0) {
            table.clean(forgotten, postponed, now.plus(POSTPONEMENT).toEpochMilli());
        }
        return handled > BATCH / 2;
    }

    private List<Finding> checkAll(List<Row> rows) {
        try (ExecutorService threads =
                Executors.newThreadPerTaskExecutor(BackgroundThreads.virtual("assent-saga-key-"))) {
            List<CompletableFuture<Finding>> findings = rows.stream()
                    .map(row -> CompletableFuture.supplyAsync(() -> check(row), threads))
                    .toList();
            return findings.stream().map(CompletableFuture::join).toList();
        }
    }

    private Finding check(Row row) {
        if (row.isWaiting()) {
            return Finding.UNFINISHED;
        }
        try {
            return requests.statusOfKey(row.saga())
                    .map(status -> status == SagaStatus.CLOSED || status == SagaStatus.CANCELLED
                            ? Finding.RETAINED
                            : Finding.UNFINISHED)
                    .orElse(Finding.FORGOTTEN);
        } catch (SagaOutcomeUnknownException e) {
            return Finding.UNFINISHED;
        }
    }
}
