package io.assent.coordinator.rest;

import io.assent.coordinator.routing.RejectedRequestException;
import io.assent.protocol.api.ActionReceiptView;
import io.assent.protocol.api.ProblemType;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds each participant's latest report of one kind. The table needs no transfer to a new leader, because participants
 * repeat their reports and the old ones expire. Times are in milliseconds.
 *
 * @param <R> the type of a report
 */
public final class ReportTable<R> {

    private static final Duration RETENTION = Duration.ofMinutes(10);
    private static final int MAX_REPORTS = 100;
    private static final int MAX_LISTED_ENTRIES = 1_000;

    private final Map<String, Received<R>> byParticipant = new TreeMap<>();
    private final String subject;
    private final Listing<R> listing;

    /** Copies a report for a response, with its age and at most {@code limit} entries. */
    public interface Listing<R> {
        R copy(R report, long ageMillis, int limit);
    }

    private record Received<R>(R report, long at) {}

    /** Creates a table. The subject names the entries in an error message, as in "troubled actions". */
    public ReportTable(String subject, Listing<R> listing) {
        this.subject = subject;
        this.listing = listing;
    }

    /**
     * Replaces a participant's report, or removes it if the new one is {@code null}.
     *
     * @throws RejectedRequestException if the table is full
     */
    public synchronized ActionReceiptView replace(String participant, @Nullable R report, long now) {
        expire(now);
        byParticipant.remove(participant);
        if (report != null) {
            if (byParticipant.size() >= MAX_REPORTS) {
                throw RejectedRequestException.of(
                        ProblemType.OVERLOADED,
                        "The report was dropped, because " + MAX_REPORTS + " other participants have reported "
                                + subject + ". Send a new report later.");
            }
            byParticipant.put(participant, new Received<>(report, now));
        }
        return new ActionReceiptView(RETENTION.toMillis());
    }

    /** Returns all reports. Each gets an equal share of the listed entries, so that none hides another. */
    public synchronized List<R> list(long now) {
        expire(now);
        return byParticipant.values().stream()
                .map(received -> listing.copy(
                        received.report(), Math.max(0, now - received.at()), MAX_LISTED_ENTRIES / byParticipant.size()))
                .toList();
    }

    private void expire(long now) {
        byParticipant.values().removeIf(received -> now - received.at() >= RETENTION.toMillis());
    }
}
