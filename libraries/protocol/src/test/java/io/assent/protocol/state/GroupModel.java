package io.assent.protocol.state;

import io.assent.protocol.Member;
import io.assent.protocol.Outcome;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/** A simple, single-threaded reference model of {@link GroupState}, written independently from rules G1 and G5. */
final class GroupModel {

    private final long incarnation;
    private final Map<TransactionId, Model> transactions = new TreeMap<>();
    private final Map<String, TransactionId> keys = new TreeMap<>();
    private Horizon horizon = Horizon.NONE;
    private long lastTerm;

    GroupModel(long incarnation) {
        this.incarnation = incarnation;
    }

    /** The logged state of one transaction. */
    private static final class Model {
        private String phase = "ENROLLED";
        private long owner;
        private Optional<List<Member>> members = Optional.empty();
        private final TreeSet<String> enlisted = new TreeSet<>();
        private final TreeSet<String> acknowledged = new TreeSet<>();
        private final Map<String, Boolean> resolved = new TreeMap<>();

        boolean undecided() {
            return phase.equals("ENROLLED");
        }

        boolean finished() {
            boolean terminal = phase.equals("COMMITTED") || phase.equals("ABORTED");
            return terminal && unacknowledgedMembers().isEmpty() && !resolved.containsValue(false);
        }

        List<String> unacknowledgedMembers() {
            return members.filter(any -> phase.equals("COMMITTED")).orElse(List.of()).stream()
                    .filter(m -> m.vote() == Vote.YES && !acknowledged.contains(m.participant()))
                    .map(Member::participant)
                    .toList();
        }
    }

    /** Applies a record and returns the result as text. */
    String apply(LogRecord record, long term) {
        String resultText = record instanceof LogRecord.Forgotten forgotten
                ? forget(forgotten.horizon())
                : applyTo((LogRecord.OfTransaction) record, term);
        lastTerm = Math.max(lastTerm, term);
        return resultText;
    }

    private String forget(Horizon next) {
        boolean allFinished = transactions.entrySet().stream()
                .allMatch(e -> !next.covers(e.getKey()) || e.getValue().finished());
        if (next.compareTo(horizon) > 0 && allFinished) {
            horizon = next;
            transactions.keySet().removeIf(next::covers);
            keys.values().removeIf(next::covers);
        }
        return "APPLIED";
    }

    private String applyTo(LogRecord.OfTransaction record, long term) {
        TransactionId id = record.transaction();
        if (id.incarnation() != incarnation || horizon.covers(id)) {
            return "EXPIRED";
        }
        Model known = transactions.get(id);
        return switch (record) {
            case LogRecord.Enrolled r -> enroll(r, term);
            case LogRecord.Enlisted r -> mayAct(id, term) ? enlist(r, term) : status(id, term);
            case LogRecord.Decided r ->
                mayAct(id, term) ? become(id, "COMMITTED", r.members(), term) : status(id, term);
            case LogRecord.OnePhase r ->
                mayAct(id, term) ? become(id, "ONE_PHASE", List.of(r.member()), term) : status(id, term);
            case LogRecord.Aborted r -> {
                boolean applies = known == null ? term == id.birthTerm() : known.undecided() && term >= known.owner;
                yield applies ? become(id, "ABORTED", List.of(), term) : status(id, term);
            }
            case LogRecord.Adopted r -> {
                if (known == null || !known.undecided() || term < known.owner) {
                    yield status(id, term);
                }
                known.owner = term;
                yield "APPLIED";
            }
            case LogRecord.Learned r -> status(id, term); // Two-phase transactions only.
            case LogRecord.OnePhaseResult r -> {
                if (known == null || !known.phase.equals("ONE_PHASE")) {
                    yield status(id, term);
                }
                boolean committed = r.outcome() == Outcome.COMMITTED;
                Member member = known.members.orElseThrow().get(0).withVote(Vote.YES);
                known.acknowledged.add(member.participant());
                yield become(id, committed ? "COMMITTED" : "ABORTED", committed ? List.of(member) : List.of(), term);
            }
            case LogRecord.Acknowledged r -> {
                if (known != null && known.phase.equals("COMMITTED")) {
                    known.acknowledged.addAll(r.participants());
                }
                yield status(id, term);
            }
            case LogRecord.HeuristicReported r -> {
                if (known == null) {
                    become(id, "ABORTED", List.of(), term);
                }
                Model model = transactions.get(id);
                if (model.finished()) {
                    // Resolutions are not retained, so a repeated report appears as unresolved again.
                    model.resolved.clear();
                }
                model.resolved.putIfAbsent(r.participant(), false);
                model.acknowledged.add(r.participant());
                yield "APPLIED";
            }
            case LogRecord.HeuristicResolved r -> {
                if (known != null && !known.finished()) {
                    known.resolved.replace(r.participant(), true);
                    yield "APPLIED";
                }
                yield status(id, term);
            }
        };
    }

    /** Returns whether ENROLL, ENLIST, DECIDE or ONE_PHASE applies: the term owns the undecided transaction. */
    private boolean mayAct(TransactionId id, long term) {
        Model known = transactions.get(id);
        return known == null ? term == id.birthTerm() : known.undecided() && term == known.owner;
    }

    /** Applies ENROLL. If another transaction holds the key, aborts the new transaction and returns the holder. */
    private String enroll(LogRecord.Enrolled record, long term) {
        TransactionId id = record.transaction();
        boolean mayAct = mayAct(id, term);
        TransactionId holder = record.key() == null ? null : keys.get(record.key());
        boolean taken = holder != null && !holder.equals(id);
        if (taken && mayAct) {
            become(id, "ABORTED", List.of(), term);
        }
        if (!mayAct || taken) {
            String status = status(id, term);
            return taken && status.equals("ABORTED") ? "KEY_OF " + holder : status;
        }
        if (record.key() != null) {
            keys.put(record.key(), id);
        }
        Model known = transactions.computeIfAbsent(id, any -> owned(term));
        if (known.members.isEmpty()) {
            known.members = Optional.ofNullable(record.members());
        }
        return "APPLIED";
    }

    private String enlist(LogRecord.Enlisted record, long term) {
        Model known = transactions.computeIfAbsent(record.transaction(), any -> owned(term));
        record.members().forEach(member -> known.enlisted.add(member.participant()));
        return "APPLIED";
    }

    private static Model owned(long term) {
        Model model = new Model();
        model.owner = term;
        return model;
    }

    private String become(TransactionId id, String phase, List<Member> members, long term) {
        Model known = transactions.computeIfAbsent(id, any -> owned(term));
        known.phase = phase;
        known.members = Optional.of(members);
        return phase;
    }

    private String status(TransactionId id, long term) {
        Model known = transactions.get(id);
        if (known == null) {
            return term > id.birthTerm() ? "DEAD" : "OWNED_BY " + id.birthTerm();
        }
        return known.undecided() ? "OWNED_BY " + known.owner : known.phase;
    }

    /** The idempotency key's transaction, as text. */
    String findByKey(String key) {
        return String.valueOf(keys.get(key));
    }

    /** Returns the status of a transaction as text. */
    String read(TransactionId id) {
        Model known = transactions.get(id);
        if (id.incarnation() != incarnation || horizon.covers(id)) {
            return "expired";
        }
        if (known == null) {
            return "absent, last term " + lastTerm;
        }
        if (known.finished()) {
            return "finished " + known.phase + " " + votes(known.members.orElseThrow());
        }
        boolean aborted = known.phase.equals("ABORTED");
        String members = aborted || known.members.isEmpty() ? "" : votes(known.members.get());
        return "open " + known.phase + (known.undecided() ? " owner " + known.owner : "") + " members " + members
                + " owing " + known.unacknowledgedMembers() + " heuristics " + known.resolved + " enlisted "
                + (known.members.isEmpty() ? known.enlisted : List.of());
    }

    /** Formats a status of the real state for comparison with the model. */
    static String describe(TransactionStatus status) {
        return switch (status) {
            case TransactionStatus.Expired e -> "expired";
            case TransactionStatus.Absent a -> "absent, last term " + a.lastTerm();
            case TransactionStatus.Finished f ->
                "finished " + f.outcome() + " "
                        + f.members().stream()
                                .map(m -> m.participant() + "=" + m.vote())
                                .toList();
            case TransactionStatus.Open o -> describe(o.transaction());
        };
    }

    private static String describe(OpenTransaction open) {
        Map<String, Boolean> resolved = new TreeMap<>();
        open.heuristics().forEach(h -> resolved.put(h.participant(), h.resolved()));
        boolean undecided = open.phase() == OpenTransaction.Phase.ENROLLED;
        return "open " + open.phase() + (undecided ? " owner " + open.owner() : "") + " members "
                + (open.members() == null ? "" : votes(open.members())) + " owing "
                + open.unacknowledgedMembers().stream().map(Member::participant).toList() + " heuristics " + resolved
                + " enlisted "
                + open.enlisted().stream().map(Member::participant).toList();
    }

    private static String votes(List<Member> members) {
        List<String> votes = new ArrayList<>();
        members.forEach(m -> votes.add(m.participant() + "=" + m.vote()));
        return votes.toString();
    }

    /** Formats a result of the real state for comparison with the model. */
    static String describe(ApplyResult result) {
        return switch (result) {
            case ApplyResult.Known known -> known.name();
            case ApplyResult.OwnedBy owner -> "OWNED_BY " + owner.term();
            case ApplyResult.KeyOf other -> "KEY_OF " + other.transaction();
        };
    }
}
