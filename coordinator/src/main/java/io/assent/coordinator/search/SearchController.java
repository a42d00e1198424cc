package io.assent.coordinator.search;

import io.assent.coordinator.rest.OverloadGuard;
import io.assent.coordinator.rest.Views;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.TransactionsView;
import io.assent.protocol.wire.ApiPaths;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Serves {@code GET /v1/transactions}, which searches all nodes in parallel and merges their results. */
@RestController
final class SearchController {

    private static final MediaType CSV = new MediaType("text", "csv", StandardCharsets.UTF_8);

    private static final Duration NODE_TIMEOUT = Duration.ofSeconds(2);

    private final ClusterLayout layout;
    private final OtherNodes others;
    private final NodeSearch localSearch;
    private final OverloadGuard guard;

    SearchController(ClusterLayout layout, OtherNodes others, NodeSearch localSearch, OverloadGuard guard) {
        this.layout = layout;
        this.others = others;
        this.localSearch = localSearch;
        this.guard = guard;
    }

    @GetMapping(ApiPaths.TRANSACTIONS)
    ResponseEntity<?> find(HttpServletRequest request) {
        SearchCriteria criteria = SearchParameterParser.read(request.getParameterMap());
        IncomingRequest incoming = IncomingRequest.of(request);
        if (incoming.forwarded()) {
            return ResponseEntity.ok(localSearch.find(criteria, Set.of()));
        }
        TransactionsView found = searchCluster(criteria, incoming.inAnyForm());
        return acceptsCsv(request)
                ? ResponseEntity.ok().contentType(CSV).body(CsvFormatter.of(found))
                : ResponseEntity.ok(found);
    }

    private static boolean acceptsCsv(HttpServletRequest request) {
        String accepted = request.getHeader(HttpHeaders.ACCEPT);
        return accepted != null && accepted.toLowerCase(Locale.ROOT).contains("text/csv");
    }

    /** Searches the cluster. The result lists unreachable nodes, leaderless groups and incomplete history scans. */
    private TransactionsView searchCluster(SearchCriteria criteria, IncomingRequest request) {
        var responses = others.query(request, NodeSearchResult.class, NODE_TIMEOUT);
        guard.reserve(responses.byNode().values().stream()
                .flatMap(result -> Stream.of(
                        result.found().transactions(),
                        result.copied().transactions(),
                        result.past().transactions()))
                .flatMap(List::stream)
                .mapToLong(ResultSize::of)
                .sum());
        List<MissingNodeView> missing = new ArrayList<>(responses.missing());
        Set<String> unreachableNodes =
                missing.stream().map(MissingNodeView::node).collect(Collectors.toSet());
        List<NodeSearchResult> results = responses.after(localSearch.find(criteria, unreachableNodes));
        responses.byNode().forEach((node, result) -> reportIncompleteHistory(node, result, missing));
        reportIncompleteHistory(layout.self().id(), results.getFirst(), missing);
        Set<Integer> led = results.stream()
                .flatMap(result -> result.leads().stream())
                .collect(Collectors.toCollection(TreeSet::new));
        for (ClusterLayout.Group group : layout.groups()) {
            if (!led.contains(group.id())) {
                missing.add(new MissingNodeView(
                        layout.self().id(),
                        "No leader was found for group " + group.id()
                                + ". Only its transactions that are recorded in the log are shown."));
            }
        }
        TransactionsView page = merge(criteria, results, led, missing);
        long oldest = page.next() == null
                ? criteria.from()
                : Position.of(page.transactions().getLast()).bornAt();
        List<MissingNodeView> gaps = new ArrayList<>();
        reportCrashes(layout.self().id(), results.getFirst(), oldest, gaps);
        responses.byNode().forEach((node, result) -> reportCrashes(node, result, oldest, gaps));
        return new TransactionsView(page.transactions(), page.next(), page.missing(), gaps);
    }

    private static void reportCrashes(String node, NodeSearchResult result, long since, List<MissingNodeView> gaps) {
        List<Long> restarts = Objects.requireNonNullElse(result.past().restarts(), List.<Long>of()).stream()
                .filter(at -> at >= since)
                .toList();
        if (!restarts.isEmpty()) {
            gaps.add(new MissingNodeView(
                    node,
                    "The node has crashed " + (restarts.size() == 1 ? "" : restarts.size() + " times, most recently ")
                            + "before " + Views.instant(restarts.getFirst())
                            + ". The transactions that it was leading then, or had just finished, may be missing."));
        }
    }

    private static void reportIncompleteHistory(String node, NodeSearchResult result, List<MissingNodeView> missing) {
        if (result.past().cutOff()) {
            missing.add(new MissingNodeView(
                    node,
                    "The history search timed out or the history file could not be read. Narrow"
                            + " the search with \"from\" and \"to\". If that does not help, check the"
                            + " history file in the node's data directory."));
        }
    }

    private static TransactionsView merge(
            SearchCriteria criteria, List<NodeSearchResult> results, Set<Integer> led, List<MissingNodeView> missing) {
        NewestResults<FoundTransactionView> newest = new NewestResults<>(criteria.limit(), criteria.after());
        boolean more = false;
        for (NodeSearchResult result : results) {
            result.found().transactions().forEach(found -> newest.offer(Position.of(found), () -> found));
            List<FoundTransactionView> copied = result.copied().transactions().stream()
                    .filter(found -> !led.contains(found.group()))
                    .toList();
            copied.forEach(found -> newest.offer(Position.of(found), () -> found));
            more |= result.found().more() || (result.copied().more() && !copied.isEmpty());
        }
        // Prefer a leader's view over the history: it is more recent, and the two may have different begin times.
        Set<String> known =
                newest.newestFirst().stream().map(FoundTransactionView::id).collect(Collectors.toSet());
        for (NodeSearchResult result : results) {
            result.past().transactions().stream()
                    .filter(found -> !known.contains(found.id()))
                    .forEach(found -> newest.offer(Position.of(found), () -> found));
            more |= result.past().more();
        }
        List<FoundTransactionView> transactions = newest.newestFirst();
        boolean hasNextPage = !transactions.isEmpty() && (more || newest.hasMore());
        return new TransactionsView(
                transactions, hasNextPage ? Position.of(transactions.getLast()).toString() : null, missing);
    }
}
