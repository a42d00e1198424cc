package io.assent.protocol.simulation;

import io.assent.protocol.TransactionId;
import io.assent.protocol.pause.PauseScope;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Simulates a reader that repeatedly pauses commits, reads the totals of some databases one after another, and ends the
 * pause. Its requests can be lost, late or duplicated, and it sometimes misspells a participant or dies.
 */
final class PauseReader {

    private final PauseHooks hooks;
    private final Simulation world;
    private final Scheduler scheduler;
    private final int place;

    PauseReader(PauseHooks hooks, int place) {
        this.hooks = hooks;
        this.world = hooks.world;
        this.scheduler = world.scheduler();
        this.place = place;
    }

    void start() {
        if (!world.isHealed()) {
            scheduler.after(scheduler.between(100, 900), "reader", this::start);
            new Read().begin();
        }
    }

    private List<TransactionId> transactions(Predicate<TransactionTruth> filter) {
        return world.checker().born().stream()
                .filter(id -> filter.test(world.checker().truth(id)))
                .toList();
    }

    private static boolean isVisible(TransactionTruth truth, String participant) {
        TransactionTruth.Branch branch = truth.branches().get(participant);
        return branch != null && branch.committed;
    }

    /** One pause and its reads. */
    private final class Read {

        private final long key = scheduler.bits();
        private final CoordinatorNode node = scheduler.chance(0.8) ? world.leaderOrAny() : world.anyNode();
        private final List<Database> databases = new ArrayList<>(world.databases());
        private final List<TransactionId> reported = transactions(truth -> truth.saidCommitted != null);
        private final Map<String, List<TransactionId>> seen = new TreeMap<>();
        private long total;
        private boolean confirmed;

        void begin() {
            while (databases.size() > 2 && scheduler.chance(0.5)) {
                databases.remove(scheduler.below(databases.size()));
            }
            Set<String> names = new TreeSet<>();
            databases.forEach(database -> names.add(scheduler.chance(0.1) ? "misspelled" : database.participant()));
            PauseScope scope = scheduler.chance(0.2) ? PauseScope.ALL : new PauseScope(names);
            long limit = scheduler.between(100, scheduler.chance(0.5) ? 300 : 1_500);
            LongConsumer response = respond(ticket -> {
                if (!confirmed) {
                    confirmed = true;
                    read(0, ticket);
                }
            });
            for (int copies = scheduler.chance(0.2) ? 2 : 1; copies > 0; copies--) {
                world.network().send(place, node.id(), "pause", () -> hooks.begin(node, key, scope, limit, response));
            }
        }

        private LongConsumer respond(LongConsumer receiver) {
            return ticket -> world.network().call(node.id(), place, "pause response", () -> receiver.accept(ticket));
        }

        private void read(int index, long ticket) {
            if (index < databases.size()) {
                Database database = databases.get(index);
                total += database.total();
                seen.put(database.participant(), transactions(truth -> isVisible(truth, database.participant())));
                long delay = scheduler.between(0, scheduler.chance(0.6) ? 100 : 700);
                scheduler.after(delay, "read a total", () -> read(index + 1, ticket));
            } else if (scheduler.chance(0.9)) {
                LongConsumer response = respond(ended -> {
                    if (hooks.accepts(ticket, ended)) {
                        check();
                    }
                });
                world.network().send(place, node.id(), "end pause", () -> hooks.end(node, key, response));
            }
        }

        /** I41: each transaction that was seen or had been reported is seen everywhere, and the total is their sum. */
        private void check() {
            Set<TransactionId> included = new TreeSet<>(reported);
            seen.values().forEach(included::addAll);
            long due = 0;
            for (TransactionId id : included) {
                TransactionTruth truth = world.checker().truth(id);
                for (String participant : seen.keySet()) {
                    TransactionTruth.Branch branch = truth.branches().get(participant);
                    boolean visible = seen.get(participant).contains(id);
                    if (!visible && branch != null && !branch.leftReadOnly && truth.commits(participant)) {
                        throw truth.violation("I41", "a read in a pause missed the commit at " + participant);
                    }
                    due += visible ? world.amountOf(branch) : 0;
                }
            }
            if (total != due) {
                throw new Violation("I41", "a pause gave the total " + total + " instead of " + due);
            }
            world.trace().moment(included.isEmpty() ? "an empty read" : "a consistent total");
        }
    }
}
