package io.assent.cli.transactions;

import io.assent.cli.client.Query;
import io.assent.cli.options.PageOptions;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The filters and the page of a search. The coordinator validates their values. */
final class SearchOptions {

    @Option(
            names = "--attention",
            arity = "0..1",
            fallbackValue = "ANY",
            paramLabel = "CODE",
            description = "Only transactions that need an operator, optionally for one cause.")
    @Nullable
    String attention;

    @Option(names = "--state", description = "The state, such as ACTIVE or COMMITTING.")
    @Nullable
    String state;

    @Option(names = "--outcome", description = "COMMITTED or ABORTED.")
    @Nullable
    String outcome;

    @Option(names = "--protocol", description = "TWO_PHASE, THREE_PHASE or PAXOS_COMMIT.")
    @Nullable
    String protocol;

    @Option(names = "--participant", description = "The ID of a participant that has a branch.")
    @Nullable
    String participant;

    @Option(names = "--name", description = "The complete name of the transaction.")
    @Nullable
    String name;

    @Option(names = "--initiator", description = "The complete name of the initiator.")
    @Nullable
    String initiator;

    @Option(names = "--cause", description = "The complete cause of an abort, such as 'stock: 409'.")
    @Nullable
    String cause;

    @Option(names = "--label", paramLabel = "NAME:VALUE", description = "A label. The option can be repeated.")
    List<String> labels = new ArrayList<>();

    @Option(names = "--from", paramLabel = "INSTANT", description = "The earliest begin time, in ISO 8601.")
    @Nullable
    String from;

    @Option(names = "--to", paramLabel = "INSTANT", description = "The latest begin time, exclusive.")
    @Nullable
    String to;

    @Option(names = "--older-than", paramLabel = "DURATION", description = "The minimum age, such as 30s.")
    @Nullable
    String olderThan;

    @Mixin
    private final PageOptions paging = new PageOptions();

    String query() {
        Query query = paging.query()
                .add("attention", attention)
                .add("state", state)
                .add("outcome", outcome)
                .add("protocol", protocol)
                .add("participant", participant)
                .add("name", name)
                .add("initiator", initiator)
                .add("cause", cause)
                .add("from", from)
                .add("to", to)
                .add("olderThan", olderThan);
        labels.forEach(label -> query.add("label", label));
        return query.encoded();
    }
}
