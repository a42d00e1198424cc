package io.assent.coordinator.search;

import io.assent.coordinator.routing.IncomingRequest;
import io.assent.protocol.api.TransactionsView;
import jakarta.servlet.http.HttpServletRequest;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Set;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** {@code GET /v1/transactions}. */
@RestController
final class SearchController {

    private static final MediaType CSV = new MediaType("text", "csv", StandardCharsets.UTF_8);

    private final ClusterSearch cluster;
    private final NodeSearch here;

    SearchController(ClusterSearch cluster, NodeSearch here) {
        this.cluster = cluster;
        this.here = here;
    }

    @GetMapping("/v1/transactions")
    ResponseEntity<?> find(HttpServletRequest request) {
        SearchTerms terms = SearchReader.read(request.getParameterMap());
        IncomingRequest incoming = IncomingRequest.of(request);
        if (incoming.forwarded()) {
            return ResponseEntity.ok(here.find(terms, Set.of()));
        }
        TransactionsView found = cluster.find(terms, incoming.inAnyForm());
        return wantsTable(request)
                ? ResponseEntity.ok().contentType(CSV).body(CsvForm.of(found))
                : ResponseEntity.ok(found);
    }

    private static boolean wantsTable(HttpServletRequest request) {
        String accepted = request.getHeader(HttpHeaders.ACCEPT);
        return accepted != null && accepted.toLowerCase(Locale.ROOT).contains("text/csv");
    }
}
