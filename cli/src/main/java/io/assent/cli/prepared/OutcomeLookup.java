package io.assent.cli.prepared;

import io.assent.cli.client.ApiClient;
import io.assent.cli.client.Query;
import io.assent.cli.client.Request;
import io.assent.cli.output.CommandException;
import io.assent.cli.output.ExitCode;
import io.assent.cli.prepared.BranchScan.Branch;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.CommitsView;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import io.assent.protocol.api.TransactionView;
import io.assent.protocol.wire.ApiPaths;
import io.assent.protocol.wire.Urls;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Queries the coordinators with the lookup that a participant's recovery uses. Its result applies to one branch, which
 * rolls back if the transaction has committed without it (rule L2).
 */
final class OutcomeLookup {

    private static final int MAX_LOOKUP_SIZE = 1_000;

    /** The number of transactions whose name, labels and age are read, with one request each. */
    private static final int MAX_DESCRIBED = 200;

    private final ApiClient client;
    private final List<String> warnings = new ArrayList<>();
    private final Map<Integer, List<String>> incarnations = new HashMap<>();
    private final Map<TransactionId, Optional<TransactionView>> views = new HashMap<>();
    private boolean describing = true;

    OutcomeLookup(ApiClient client) {
        this.client = client;
    }

    List<String> warnings() {
        return warnings;
    }

    /** Returns a verdict for each branch. It is PENDING for those about which no coordinator responds. */
    Map<Branch, Verdict> verdicts(List<Branch> branches) {
        Map<Branch, Verdict> verdicts = new HashMap<>();
        List<Branch> expired = new ArrayList<>();
        branches.forEach(branch -> verdicts.put(branch, Verdict.PENDING));
        try {
            for (int start = 0; start < branches.size(); start += MAX_LOOKUP_SIZE) {
                List<Branch> page = branches.subList(start, Math.min(branches.size(), start + MAX_LOOKUP_SIZE));
                Map<LookupRequest.Item, String> outcomes = lookUp(page);
                for (Branch branch : page) {
                    switch (outcomes.getOrDefault(itemOf(branch), "PENDING")) {
                        case "COMMITTED" -> verdicts.put(branch, Verdict.COMMITTED);
                        case "ABORTED" -> verdicts.put(branch, Verdict.ABORTED);
                        case "RESOLVED" -> verdicts.put(branch, Verdict.RESOLVED);
                        case "EXPIRED" -> expired.add(branch);
                        default -> {}
                    }
                }
            }
            expired.forEach(
                    branch -> verdicts.put(branch, isOfThisCluster(branch) ? Verdict.EXPIRED : Verdict.FOREIGN));
        } catch (CommandException e) {
            if (e.exitCode() != ExitCode.UNAVAILABLE) {
                throw e;
            }
            describing = false;
            warnings.add("Outcomes are missing, because the coordinators are unavailable. " + e.getMessage());
        }
        return verdicts;
    }

    private Map<LookupRequest.Item, String> lookUp(List<Branch> branches) {
        List<LookupRequest.@Nullable Item> items = new ArrayList<>();
        branches.forEach(branch -> items.add(itemOf(branch)));
        Map<LookupRequest.Item, String> outcomes = new HashMap<>();
        client.send(Request.query(ApiPaths.OUTCOMES_LOOKUP, new LookupRequest(items)))
                .as(LookupAnswer.class)
                .outcomes()
                .forEach(item -> outcomes.put(
                        new LookupRequest.Item(item.transaction(), item.branch()),
                        item.resolution() == null ? item.outcome() : "RESOLVED"));
        return outcomes;
    }

    private static LookupRequest.Item itemOf(Branch branch) {
        return new LookupRequest.Item(branch.transaction().toString(), branch.participant());
    }

    /** A cluster reports every ID of another cluster as EXPIRED too. Its own include those from before a restore. */
    private boolean isOfThisCluster(Branch branch) {
        return incarnations
                .computeIfAbsent(branch.transaction().group(), group -> incarnationsOf(group, branch.participant()))
                .contains(branch.transaction().incarnationText());
    }

    private List<String> incarnationsOf(int group, String participant) {
        if (client.cluster().groups().stream().noneMatch(each -> each.id() == group)) {
            return List.of();
        }
        String query =
                new Query().add("limit", 1).add("participant", participant).encoded();
        return client.send(Request.get(Urls.expand(ApiPaths.GROUP_COMMITS, group) + "?" + query))
                .as(CommitsView.class)
                .incarnations();
    }

    /** Returns what the coordinators know about a transaction. It is only shown, and a failure ends these requests. */
    Optional<TransactionView> describe(TransactionId transaction) {
        if (describing && views.size() < MAX_DESCRIBED && !views.containsKey(transaction)) {
            try {
                Request request = Request.get(Urls.expand(ApiPaths.TRANSACTION, transaction.toString()));
                views.put(transaction, Optional.of(client.send(request).as(TransactionView.class)));
            } catch (CommandException e) {
                views.put(transaction, Optional.empty());
                describing = e.exitCode() != ExitCode.UNAVAILABLE;
            }
        }
        return views.getOrDefault(transaction, Optional.empty());
    }
}
