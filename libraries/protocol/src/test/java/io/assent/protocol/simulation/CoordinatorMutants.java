package io.assent.protocol.simulation;

import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.protocol.coordinator.CoordinatorEvent;
import io.assent.protocol.coordinator.CoordinatorRole;
import io.assent.protocol.coordinator.Origin;
import io.assent.protocol.coordinator.Phase;
import io.assent.protocol.coordinator.ReplicaRequest;
import io.assent.protocol.coordinator.Step;
import io.assent.protocol.message.BranchState;
import io.assent.protocol.message.Message;
import io.assent.protocol.message.Reply;
import io.assent.protocol.paxoscommit.PaxosCommitCoordinator.Place;
import io.assent.protocol.state.ApplyResult;
import io.assent.protocol.state.ApplyResult.Known;
import io.assent.protocol.state.GroupState;
import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.OpenTransaction;
import io.assent.protocol.state.OutcomeReader;
import io.assent.protocol.state.OutcomeReader.Status;
import io.assent.protocol.state.TransactionStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Mutants that each remove a rule of the log, the leader or outcome lookups. */
final class CoordinatorMutants {

    private CoordinatorMutants() {}

    static final class WaitsForAnyClock extends Hooks {
        @Override
        long deadline(OpenTransaction open, long now) {
            return open.deadline() == 0 ? now : open.deadline();
        }
    }

    static final class NoFence extends Hooks {
        @Override
        List<ApplyResult> apply(GroupState state, List<LogRecord> records, long author, long entryTerm) {
            return super.apply(state, records, entryTerm, entryTerm);
        }

        @Override
        ApplyResult apply(GroupState state, LogRecord record, long entryTerm) {
            if (!(record instanceof LogRecord.OfTransaction ofTransaction) || record instanceof LogRecord.Adopted) {
                return super.apply(state, record, entryTerm);
            }
            OpenTransaction open = state.open(ofTransaction.transaction());
            long owner = open == null ? ofTransaction.transaction().birthTerm() : open.owner();
            return super.apply(state, record, owner);
        }
    }

    static final class AbsentMeansAborted extends Hooks {
        @Override
        OutcomeReader.Result read(GroupState state, OutcomeReader.@Nullable BirthTable table, TransactionId id) {
            OutcomeReader.Result response = super.read(state, table, id);
            boolean absent = state.founded() != null && state.read(id) instanceof TransactionStatus.Absent;
            boolean here = table != null && table.contains(id);
            return response.status() == Status.PENDING && absent && !here
                    ? new OutcomeReader.Result(Status.ABORTED, null, List.of())
                    : response;
        }
    }

    static final class TimeoutMeansAborted extends Hooks {
        @Override
        @Nullable
        ApplyResult presumedResult(LogRecord record) {
            return record instanceof LogRecord.Decided ? Known.DEAD : null;
        }
    }

    /** Runs further events in the same step. */
    static Step then(Step step, CoordinatorEvent event, long now) {
        Step more = step.next().on(event, now);
        List<LogRecord.OfTransaction> append = new ArrayList<>(step.append());
        append.addAll(more.append());
        List<Message> send = new ArrayList<>(step.send());
        send.addAll(more.send());
        List<ReplicaRequest> ask = new ArrayList<>(step.requests());
        ask.addAll(more.requests());
        return new Step(more.next(), append, send, ask, step.rejection());
    }

    static final class CommitBeforeApply extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            for (LogRecord.OfTransaction record : step.append()) {
                if (record instanceof LogRecord.Decided) {
                    step = then(step, new CoordinatorEvent.Applied(record, Known.COMMITTED, null), now);
                }
            }
            return step;
        }
    }

    static final class AbortBeforeApply extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            for (LogRecord.OfTransaction record : step.append()) {
                if (record instanceof LogRecord.Aborted) {
                    step = then(step, new CoordinatorEvent.Applied(record, Known.ABORTED, null), now);
                }
            }
            return step;
        }
    }

    static final class SendingMeansAcknowledged extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            Step step = super.lead(role, event, now);
            for (Message message : step.send()) {
                if (message instanceof Message.Commit) {
                    Reply reply = new Reply.Acknowledged(message.transaction(), message.branch());
                    step = then(step, new CoordinatorEvent.Replied(message, reply), now);
                }
            }
            return step;
        }
    }

    static final class OnePhasePresumedAborted extends Hooks {
        @Override
        Step takeOver(OpenTransaction open, Origin origin, Place place) {
            Step step = super.takeOver(open, origin, place);
            for (Message message : step.send()) {
                if (message instanceof Message.Inquire) {
                    Reply reply = new Reply.StateReported(
                            message.transaction(), message.branch(), BranchState.ABORTED, List.of());
                    step = then(step, new CoordinatorEvent.Replied(message, reply), 0);
                }
            }
            return step;
        }
    }

    static final class ReadOnlyMembersCommit extends Hooks {
        @Override
        Status forBranch(OutcomeReader.Result response, String participant) {
            boolean member = response.members().stream()
                    .anyMatch(m -> m.participant().equals(participant) && m.vote() == Vote.READ_ONLY);
            return response.status() == Status.COMMITTED && member
                    ? Status.COMMITTED
                    : super.forBranch(response, participant);
        }
    }

    static final class OutsidersCommit extends Hooks {
        @Override
        Status forBranch(OutcomeReader.Result response, String participant) {
            boolean member =
                    response.members().stream().anyMatch(m -> m.participant().equals(participant));
            return response.status() == Status.COMMITTED && !member
                    ? Status.COMMITTED
                    : super.forBranch(response, participant);
        }
    }

    static final class EmptiedTable extends Hooks {
        @Override
        void deposed(Map<TransactionId, ?> table) {
            table.clear();
        }
    }

    /** Reports ABORTED for an ID of which the leader has no record yet, as if it had been leased without being begun. */
    static final class UnusedIdIsAbsent extends Hooks {
        @Override
        OutcomeReader.Result read(GroupState state, OutcomeReader.@Nullable BirthTable table, TransactionId id) {
            return super.read(
                    state, table == null ? null : new WithoutEntries(table.term(), table.issuedSequence()), id);
        }

        private record WithoutEntries(long term, long issuedSequence) implements OutcomeReader.BirthTable {
            @Override
            public boolean contains(TransactionId id) {
                return false;
            }
        }
    }

    static final class AbortOfAbsentIgnored extends Hooks {
        @Override
        ApplyResult apply(GroupState state, LogRecord record, long entryTerm) {
            boolean ignored = record instanceof LogRecord.Aborted aborted
                    && entryTerm == aborted.transaction().birthTerm()
                    && state.read(aborted.transaction()) instanceof TransactionStatus.Absent;
            return ignored ? Known.ABORTED : super.apply(state, record, entryTerm);
        }
    }

    static final class OwnedMeansDead extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            return event instanceof CoordinatorEvent.Applied applied
                            && applied.appliedResult() instanceof ApplyResult.OwnedBy
                    ? super.lead(
                            role, new CoordinatorEvent.Applied(applied.record(), Known.DEAD, applied.current()), now)
                    : super.lead(role, event, now);
        }
    }

    /** Skips some decisions on a single replica, so that the replicas diverge. */
    static final class OriginSkips extends Hooks {
        private int decisions;

        @Override
        ApplyResult apply(GroupState state, LogRecord record, long entryTerm) {
            boolean own = record instanceof LogRecord.Decided && ++decisions % 10 == 0;
            return own ? Known.COMMITTED : super.apply(state, record, entryTerm);
        }
    }

    static final class RefusedBeginLeavesNothing extends Hooks {
        @Override
        ApplyResult apply(GroupState state, LogRecord record, long entryTerm) {
            if (record instanceof LogRecord.Enrolled enrolled && enrolled.key() != null) {
                GroupState.KeyedBegin holder = state.findByKey(enrolled.key());
                boolean refused = holder != null && !holder.transaction().equals(enrolled.transaction());
                if (refused && entryTerm == enrolled.transaction().birthTerm()) {
                    return new ApplyResult.KeyOf(holder.transaction(), true);
                }
            }
            return super.apply(state, record, entryTerm);
        }
    }

    static final class TermOfTheNode extends Hooks {
        @Override
        long birthTerm(long own, long seen) {
            return seen;
        }
    }

    static final class SilenceMeansYes extends Hooks {
        @Override
        Step lead(CoordinatorRole role, CoordinatorEvent event, long now) {
            if (event instanceof CoordinatorEvent.TimerFired && role.phase() == Phase.PREPARING) {
                Step step = new Step(role, List.of(), List.of(), null);
                for (Message message : role.pendingMessages()) {
                    Reply yes = new Reply.Voted(message.transaction(), message.branch(), Vote.YES, null);
                    step = then(step, new CoordinatorEvent.Replied(message, yes), now);
                }
                return step;
            }
            return super.lead(role, event, now);
        }
    }

    static final class DispatchedMeansOver extends Hooks {
        @Override
        boolean leaves(CoordinatorRole role) {
            return super.leaves(role) || role.phase() == Phase.DECIDING;
        }
    }

    static final class OutcomeOverlooked extends Hooks {
        @Override
        OutcomeReader.Result read(GroupState state, OutcomeReader.@Nullable BirthTable table, TransactionId id) {
            boolean overlooked =
                    state.read(id) instanceof TransactionStatus.Finished && state.lastTerm() > id.birthTerm();
            return overlooked
                    ? new OutcomeReader.Result(Status.ABORTED, null, List.of())
                    : super.read(state, table, id);
        }
    }

    static final class ForgottenMeansAborted extends Hooks {
        @Override
        OutcomeReader.Result read(GroupState state, OutcomeReader.@Nullable BirthTable table, TransactionId id) {
            OutcomeReader.Result response = super.read(state, table, id);
            return response.status() == Status.EXPIRED
                    ? new OutcomeReader.Result(Status.ABORTED, null, List.of())
                    : response;
        }
    }

    static final class EarlyBeginReply extends Hooks {
        @Override
        boolean awaitsKeyedBegin() {
            return false;
        }
    }

    static final class EnrolledLeftAlone extends Hooks {
        @Override
        boolean claims(OpenTransaction open) {
            return open.phase() != OpenTransaction.Phase.ENROLLED;
        }
    }
}
