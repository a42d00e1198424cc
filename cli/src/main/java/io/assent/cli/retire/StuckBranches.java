package io.assent.cli.retire;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Query;
import io.assent.cli.client.Request;
import io.assent.protocol.Outcome;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.TransactionsView;
import io.assent.protocol.wire.ApiPaths;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The transactions that wait for one participant. Only those that need attention count, so that the name of a healthy
 * service selects none.
 *
 * @param outcomes the outcome of each decided transaction whose branch has not confirmed it
 * @param others the reason why each further transaction cannot simply be resolved
 * @param warnings the reasons why transactions may be missing
 */
record StuckBranches(Map<String, Outcome> outcomes, Map<String, String> others, List<String> warnings) {

    private static final int PAGE_SIZE = 500;
    private static final int MAX_PAGES = 200;
    private static final Set<String> UNCONFIRMED = Set.of("WORKING", "PREPARED", "PRE_COMMITTED");

    static StuckBranches find(ApiClient client, String participant) {
        StuckBranches stuck = new StuckBranches(new LinkedHashMap<>(), new LinkedHashMap<>(), new ArrayList<>());
        String cursor = null;
        for (int page = 0; page == 0 || (cursor != null && page < MAX_PAGES); page++) {
            String query = new Query()
                    .add("attention", "ANY")
                    .add("participant", participant)
                    .add("limit", PAGE_SIZE)
                    .add("cursor", cursor)
                    .encoded();
            TransactionsView found = client.send(Request.get(ApiPaths.TRANSACTIONS + "?" + query))
                    .as(TransactionsView.class);
            found.transactions().forEach(transaction -> stuck.add(transaction, participant));
            found.missing().stream()
                    .map(missing -> "Transactions may be missing. " + missing.node() + ": " + missing.reason())
                    .filter(warning -> !stuck.warnings.contains(warning))
                    .forEach(stuck.warnings::add);
            cursor = found.next();
        }
        if (cursor != null) {
            stuck.warnings.add("One run handles " + PAGE_SIZE * MAX_PAGES + " transactions. Repeat the command.");
        }
        return stuck;
    }

    private void add(FoundTransactionView transaction, String participant) {
        String outcome = transaction.outcome();
        if (transaction.heuristics().stream()
                .anyMatch(each -> each.branch().equals(participant) && !Boolean.TRUE.equals(each.resolved()))) {
            others.put(transaction.id(), "The branch has a heuristic outcome. Correct the data, and resolve it.");
        } else if (outcome == null) {
            others.put(
                    transaction.id(), "The transaction is undecided. Abort it or await its deadline, and then repeat.");
        } else if (transaction.branches().stream()
                .anyMatch(each -> each.participant().equals(participant) && UNCONFIRMED.contains(each.state()))) {
            outcomes.put(transaction.id(), Outcome.valueOf(outcome));
        }
    }
}
