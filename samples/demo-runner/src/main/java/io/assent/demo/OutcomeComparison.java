package io.assent.demo;

import io.assent.demo.cluster.Attempt;
import io.assent.demo.cluster.LedgerAudit;
import io.assent.launcher.Polling;
import io.assent.launcher.Server;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.protocol.api.LookupAnswer;
import io.assent.protocol.api.LookupRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Compares the outcomes that the coordinators report with the contents of the databases. */
final class OutcomeComparison {

    private static final int MAX_LOOKUP_ITEMS = 1_000;

    private final CoordinatorClient coordinators;
    private final List<Server> banks;

    OutcomeComparison(CoordinatorClient coordinators, List<Server> banks) {
        this.coordinators = coordinators;
        this.banks = banks;
    }

    /** Returns a message for each branch on which the coordinators and the databases disagree. */
    List<String> contradictions(LedgerAudit audit, List<Attempt> attempts) {
        Set<String> known = new TreeSet<>(audit.committed());
        attempts.stream().map(Attempt::transaction).filter(Objects::nonNull).forEach(known::add);
        List<LookupRequest.Item> items = known.stream()
                .flatMap(id -> banksOf(id, audit).map(bank -> new LookupRequest.Item(id, bank)))
                .toList();
        List<String> found = new ArrayList<>();
        for (int from = 0; from < items.size(); from += MAX_LOOKUP_ITEMS) {
            List<LookupRequest.Item> page = items.subList(from, Math.min(items.size(), from + MAX_LOOKUP_ITEMS));
            for (LookupAnswer.Item branch : finalOutcomes(page)) {
                String expected = audit.committed().contains(branch.transaction()) ? "COMMITTED" : "ABORTED";
                if (!branch.outcome().equals(expected)) {
                    found.add("The coordinators report " + branch.transaction() + " at " + branch.branch() + " as "
                            + branch.outcome() + ", but in the databases it is " + expected);
                }
            }
        }
        return found;
    }

    /** Returns the banks that have ledger entries for the transaction, or all banks if none has. */
    private Stream<String> banksOf(String transaction, LedgerAudit audit) {
        List<LedgerAudit.Entry> entries = audit.entries().get(transaction);
        return entries == null
                ? banks.stream().map(Server::name)
                : entries.stream().map(LedgerAudit.Entry::bank).distinct();
    }

    /** Under Paxos Commit, a lookup may return PENDING while it makes the acceptors decide. */
    private List<LookupAnswer.Item> finalOutcomes(List<LookupRequest.Item> items) {
        return Polling.untilPresent("every outcome is known", Duration.ofMinutes(1), () -> {
            List<LookupAnswer.Item> outcomes = coordinators
                    .lookup(items, Deadline.in(Duration.ofSeconds(30)))
                    .outcomes();
            boolean pending = outcomes.stream().anyMatch(branch -> "PENDING".equals(branch.outcome()));
            return pending ? Optional.empty() : Optional.of(outcomes);
        });
    }
}
