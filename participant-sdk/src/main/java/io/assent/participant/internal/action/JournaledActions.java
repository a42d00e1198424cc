package io.assent.participant.internal.action;

import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import io.assent.participant.internal.action.ActionJournal.Intent;
import io.assent.participant.internal.branch.ActionUnits;
import io.assent.participant.internal.branch.ActionUnits.WritingUnit;
import java.time.Instant;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Runs the try step of actions between their two journal entries (rules R1 and R2). */
public final class JournaledActions implements Actions {

    private final ActionHandlers handlers;
    private final ActionUnits units;
    private final ActionJournal journal;
    private final ActionWorker worker;

    /** Creates the entry point for one participant. */
    public JournaledActions(ActionHandlers handlers, ActionUnits units, ActionJournal journal, ActionWorker worker) {
        this.handlers = handlers;
        this.units = units;
        this.journal = journal;
        this.worker = worker;
    }

    @Override
    @SuppressWarnings({"unchecked", "NullAway"}) // The value is the one that this handler returned.
    public <A, R extends @Nullable Object> R run(ActionHandler<A, R> handler, A argument) {
        NamedHandler named = handlers.of(handler);
        String json = named.writeArgument(argument);
        return (R) units.inWritingUnit(named.name(), unit -> attempt(unit, named, json));
    }

    private @Nullable Object attempt(WritingUnit unit, NamedHandler handler, String argument) {
        worker.admit(unit.transaction(), handler.name());
        Instant now = Instant.now();
        Intent intent = new Intent(
                unit.transaction(), UUID.randomUUID(), handler.name(), argument, now, worker.firstScanAfter(now));
        journal.writeIntent(unit.access(), intent);
        Object result = unit.callOutside(() -> handler.reserve(intent.id(), argument));
        try {
            journal.writeResult(unit.access(), intent, handler.resultType().write(result));
        } catch (RuntimeException | Error e) {
            // The row may exist although the caller sees a failure, so this work must not commit.
            unit.access().recordViolation("the result of the action \"" + handler.name() + "\" was not stored: " + e);
            throw e;
        }
        return result;
    }
}
