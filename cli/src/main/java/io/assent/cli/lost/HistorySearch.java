package io.assent.cli.lost;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Query;
import io.assent.cli.client.Request;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.CommitsView;
import io.assent.protocol.api.EventsView;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.TransactionsView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Describes missing commits with what only the nodes' histories have: their IDs, times, labels and manual resolutions. A
 * history can have gaps, so it never decides whether a commit is listed.
 */
final class HistorySearch {

    private static final int PAGE_SIZE = 500;

    /** Allows for the clocks of different leaders, and for an entry that has only the time of its decision. */
    private static final Duration MARGIN = Duration.ofSeconds(30);

    /** How often a period is halved if a node cannot search it in time. */
    private static final int MAX_SPLITS = 3;

    /** No operator resolves a branch this soon after the decision. */
    private static final Duration PROMPT = Duration.ofSeconds(1);

    private final ApiClient client;
    private final String participant;
    private final Map<String, FoundTransactionView> found = new HashMap<>();
    private final Set<String> failures = new TreeSet<>();

    /** The times between which transactions of one group began. Null means that there is no bound. */
    private record Period(
            String incarnation,
            @Nullable Instant from,
            @Nullable Instant to) {

        static Period of(CommitsView.Commit commit) {
            return new Period(
                    commit.position().substring(0, TransactionId.INCARNATION_TEXT_LENGTH),
                    commit.beganAfter() == null
                            ? null
                            : Instant.parse(commit.beganAfter()).minus(MARGIN),
                    commit.beganBefore() == null
                            ? null
                            : Instant.parse(commit.beganBefore()).plus(MARGIN));
        }

        List<Period> halves() {
            if (from == null || to == null) {
                return List.of();
            }
            Instant middle = from.plus(Duration.between(from, to).dividedBy(2));
            return List.of(new Period(incarnation, middle, to), new Period(incarnation, from, middle));
        }
    }

    HistorySearch(ApiClient client, String participant) {
        this.client = client;
        this.participant = participant;
    }

    List<LossReport.Transaction> describe(List<CommitCheck.Missing> missing, OtherParticipants others) {
        Map<Period, SortedSet<String>> wanted = new LinkedHashMap<>();
        for (CommitCheck.Missing each : missing) {
            wanted.computeIfAbsent(Period.of(each.commit()), period -> new TreeSet<>())
                    .add(each.commit().position());
        }
        wanted.forEach((period, positions) -> search(period, positions, MAX_SPLITS));
        return missing.stream()
                .map(each -> toTransaction(each, others.copiesOf(each.commit())))
                .toList();
    }

    /** Returns the reasons why nodes have not contributed to the search. */
    Set<String> failures() {
        return failures;
    }

    /** Searches from the newest transaction to the oldest, and removes the positions that it finds. */
    private void search(Period period, SortedSet<String> wanted, int splits) {
        String cursor = null;
        boolean more = true;
        boolean complete = true;
        while (more && !wanted.isEmpty()) {
            TransactionsView page = page(period, cursor);
            page.missing().forEach(node -> failures.add(node.node() + ": " + node.reason()));
            complete &= page.missing().isEmpty();
            String oldest = wanted.first();
            boolean passed = false;
            for (FoundTransactionView each : page.transactions()) {
                String position = CommitsView.positionOf(TransactionId.parse(each.id()));
                if (wanted.remove(position)) {
                    found.put(position, each);
                }
                passed |= each.createdAt() != null
                        && position.startsWith(period.incarnation())
                        && position.compareTo(oldest) < 0;
            }
            cursor = page.next();
            more = cursor != null && !passed;
        }
        if (!complete && splits > 0) {
            period.halves().forEach(half -> search(half, wanted, splits - 1));
        }
    }

    private TransactionsView page(Period period, @Nullable String cursor) {
        Query query = new Query()
                .add("participant", participant)
                .add("outcome", Outcome.COMMITTED)
                .add("from", period.from())
                .add("to", period.to())
                .add("limit", PAGE_SIZE)
                .add("cursor", cursor);
        return client.send(Request.get(ApiPaths.TRANSACTIONS + "?" + query.encoded()))
                .as(TransactionsView.class);
    }

    private LossReport.Transaction toTransaction(CommitCheck.Missing missing, Map<String, LossReport.Copy> others) {
        CommitsView.Commit commit = missing.commit();
        Optional<FoundTransactionView> entry = Optional.ofNullable(found.get(commit.position()));
        LossReport.State state = LossReport.State.LOST;
        if (missing.prepared()) {
            state = LossReport.State.PREPARED;
        } else if (commit.acknowledged()
                && entry.filter(known -> isResolved(known, commit)).isPresent()) {
            state = LossReport.State.RESOLVED;
        }
        List<String> keptBy = new ArrayList<>(commit.others());
        keptBy.removeIf(other -> others.get(other) == LossReport.Copy.LOST);
        entry.ifPresent(known -> known.heuristics().forEach(heuristic -> keptBy.remove(heuristic.branch())));
        return new LossReport.Transaction(
                entry.map(FoundTransactionView::id).orElse(commit.id()),
                idPattern(commit.position()),
                state,
                entry.map(FoundTransactionView::createdAt).orElse(null),
                entry.map(FoundTransactionView::decidedAt).orElse(null),
                commit.beganAfter(),
                commit.beganBefore(),
                entry.map(FoundTransactionView::name).orElse(null),
                entry.map(FoundTransactionView::labels).orElse(null),
                others,
                keptBy);
    }

    /** The last character that the birth determines has one unknown bit, which is set in the position. */
    private static String idPattern(String position) {
        char last = position.charAt(CommitsView.SHARED_LENGTH);
        return "^" + position.substring(0, CommitsView.SHARED_LENGTH) + "[" + (char) (last - 1) + last + "]";
    }

    /** Only the timeline shows that an operator has acknowledged a commit, and it costs a request. */
    private boolean isResolved(FoundTransactionView transaction, CommitsView.Commit commit) {
        // A heuristic outcome keeps its transaction open. A later leader resolves it without updating the history.
        boolean finished = commit.id() == null;
        if (transaction.heuristics().stream()
                .anyMatch(each ->
                        each.branch().equals(participant) && (finished || Boolean.TRUE.equals(each.resolved())))) {
            return true;
        }
        return !completedPromptly(transaction)
                && client
                        .send(Request.get(Urls.expand(ApiPaths.TRANSACTION_EVENTS, transaction.id())))
                        .as(EventsView.class)
                        .events()
                        .stream()
                        .anyMatch(event -> event.type().equals("RESOLVED") && participant.equals(event.branch()));
    }

    private static boolean completedPromptly(FoundTransactionView transaction) {
        return transaction.decidedAt() != null
                && transaction.completedAt() != null
                && Instant.parse(transaction.completedAt())
                        .isBefore(Instant.parse(transaction.decidedAt()).plus(PROMPT))
                && transaction.branches().stream().allMatch(branch -> branch.lastError() == null);
    }
}
