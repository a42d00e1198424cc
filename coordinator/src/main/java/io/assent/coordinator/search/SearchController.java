package io.assent.coordinator.search;

import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.OtherNodes;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.TransactionsView;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** Serves {@code GET /v1/transactions}, which searches all nodes in parallel and merges their results. */
@RestController
final class SearchController {

    private static final MediaType CSV = new MediaType("text", "csv", StandardCharsets.UTF_8);

    private static final Duration PATIENCE = Duration.ofSeconds(2);

    private final ClusterLayout layout;
    private final OtherNodes others;
    private final NodeSearch here;

    SearchController(ClusterLayout layout, OtherNodes others, NodeSearch here) {
        this.layout = layout;
        this.others = others;
        this.here = here;
    }

    @GetMapping("/v1/transactions")
    ResponseEntity<?> find(HttpServletRequest request) {
        SearchTerms terms = SearchReader.read(request.getParameterMap());
        IncomingRequest incoming = IncomingRequest.of(request);
        if (incoming.forwarded()) {
            return ResponseEntity.ok(here.find(terms, Set.of()));
        }
        TransactionsView found = inCluster(terms, incoming.inAnyForm());
        return wantsTable(request)
                ? ResponseEntity.ok().contentType(CSV).body(CsvForm.of(found))
                : ResponseEntity.ok(found);
    }

    private static boolean wantsTable(HttpServletRequest request) {
        String accepted = request.getHeader(HttpHeaders.ACCEPT);
        return accepted != null && accepted.toLowerCase(Locale.ROOT).contains("text/csv");
    }

    /** Searches the cluster. The result lists unreachable nodes, leaderless groups and incomplete history scans. */
    private TransactionsView inCluster(SearchTerms terms, IncomingRequest request) {
        var told = others.ask(request, Share.class, PATIENCE);
        List<MissingNodeView> missing = new ArrayList<>(told.missing());
        Set<String> away = missing.stream().map(MissingNodeView::node).collect(Collectors.toSet());
        List<Share> shares = told.after(here.find(terms, away));
        told.answers().forEach((node, share) -> noteCutOff(node, share, missing));
        noteCutOff(layout.self().id(), shares.getFirst(), missing);
        Set<Integer> led =
                shares.stream().flatMap(share -> share.leads().stream()).collect(Collectors.toCollection(TreeSet::new));
        for (ClusterLayout.Group group : layout.groups()) {
            if (!led.contains(group.id())) {
                missing.add(new MissingNodeView(
                        layout.self().id(),
                        "No leader was found for group " + group.id()
                                + ". Only its transactions that are recorded in the log are shown."));
            }
        }
        return merge(terms, shares, led, missing);
    }

    private static void noteCutOff(String node, Share share, List<MissingNodeView> missing) {
        if (share.kept().cutOff()) {
            missing.add(
                    new MissingNodeView(
                            node,
                            "The history search timed out or the history file could not be read. Narrow the search with \"from\" and \"to\". If that does not help, check the history file in the node's data directory."));
        }
    }

    private static TransactionsView merge(
            SearchTerms terms, List<Share> shares, Set<Integer> led, List<MissingNodeView> missing) {
        Newest<FoundTransactionView> newest = new Newest<>(terms.limit(), terms.after());
        boolean more = false;
        for (Share share : shares) {
            share.found().transactions().forEach(found -> newest.offer(Position.of(found), () -> found));
            List<FoundTransactionView> copied = share.copied().transactions().stream()
                    .filter(found -> !led.contains(found.group()))
                    .toList();
            copied.forEach(found -> newest.offer(Position.of(found), () -> found));
            more |= share.found().more() || share.copied().more() && !copied.isEmpty();
        }
        // Prefer a leader's view over the history: it is more recent, and the two may have different begin times.
        Set<String> known =
                newest.newestFirst().stream().map(FoundTransactionView::id).collect(Collectors.toSet());
        for (Share share : shares) {
            share.kept().transactions().stream()
                    .filter(found -> !known.contains(found.id()))
                    .forEach(found -> newest.offer(Position.of(found), () -> found));
            more |= share.kept().more();
        }
        List<FoundTransactionView> transactions = newest.newestFirst();
        boolean goesOn = !transactions.isEmpty() && (more || newest.hasMore());
        return new TransactionsView(
                transactions, goesOn ? Position.of(transactions.getLast()).toString() : null, missing);
    }
}
