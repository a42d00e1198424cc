package io.assent.coordinator.rest;

import io.assent.coordinator.leader.Group;
import io.assent.coordinator.routing.HostedGroups;
import io.assent.coordinator.routing.IncomingRequest;
import io.assent.coordinator.routing.LeaderRouting;
import io.assent.protocol.TransactionId;
import jakarta.servlet.http.HttpServletRequest;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** {@code GET /v1/transactions/{id}}. */
@RestController
final class ReadController {

    private final TransactionIds ids;
    private final HostedGroups groups;
    private final LeaderRouting routing;
    private final TransactionReads reads;

    ReadController(TransactionIds ids, HostedGroups groups, LeaderRouting routing, TransactionReads reads) {
        this.ids = ids;
        this.groups = groups;
        this.routing = routing;
        this.reads = reads;
    }

    @GetMapping("/v1/transactions/{id}")
    ResponseEntity<?> read(
            @PathVariable String id,
            @RequestParam(required = false) @Nullable String consistency,
            @RequestParam(required = false) @Nullable String minIndex,
            HttpServletRequest request) {
        TransactionId transaction = ids.read(id);
        ReadTerms terms = ReadTerms.of(consistency, minIndex);
        IncomingRequest incoming = IncomingRequest.of(request);
        Optional<Group> hosted = groups.group(transaction.group());
        return hosted.isPresent()
                ? reads.read(transaction, terms, hosted.get(), incoming, request.getRequestURI())
                : routing.atLeader(transaction.group(), incoming, Duration.ZERO, group -> Optional.empty());
    }
}
