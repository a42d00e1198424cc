package io.assent.cli.transactions;

import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The filters and the page of a search. The coordinator validates their values. */
final class SearchOptions {

    private static final int MAX_QUERY_LENGTH = 7_000;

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

    @Option(names = "--limit", paramLabel = "N", description = "The page size, from 1 to 500. Default: 50.")
    int limit = 50;

    @Option(names = "--cursor", description = "The position at which the previous page ended.")
    @Nullable
    String cursor;

    String query() {
        String query = "limit=" + limit + and("attention", attention) + and("state", state) + and("outcome", outcome)
                + and("protocol", protocol) + and("participant", participant) + and("name", name)
                + and("initiator", initiator) + and("from", from) + and("to", to) + and("olderThan", olderThan)
                + and("cursor", cursor)
                + labels.stream().map(label -> and("label", label)).collect(Collectors.joining());
        if (query.length() > MAX_QUERY_LENGTH) {
            throw new CommandException(
                    ExitCode.USAGE, "The filters exceed " + MAX_QUERY_LENGTH + " characters. Use fewer of them.");
        }
        return query;
    }

    private static String and(String parameter, @Nullable String value) {
        return value == null ? "" : "&" + parameter + "=" + URLEncoder.encode(value, StandardCharsets.UTF_8);
    }
}
