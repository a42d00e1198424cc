package io.assent.bank.prepared;

import io.assent.participant.internal.resource.BranchResource;
import io.assent.protocol.TransactionId;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.stereotype.Component;

/** Lists the transactions that have a prepared branch in this bank, as reported by the database. */
@Component
@Endpoint(id = "prepared")
class PreparedEndpoint {

    private final ObjectProvider<BranchResource> resources;

    PreparedEndpoint(ObjectProvider<BranchResource> resources) {
        this.resources = resources;
    }

    /** The response body, with the transaction IDs in sorted order. */
    record Prepared(List<String> transactions) {}

    @ReadOperation
    Prepared prepared() {
        return new Prepared(resources.stream()
                .flatMap(resource -> resource.prepared().stream())
                .map(TransactionId::toString)
                .sorted()
                .toList());
    }
}
