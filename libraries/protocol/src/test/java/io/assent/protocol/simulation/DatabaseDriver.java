package io.assent.protocol.simulation;

import io.assent.protocol.Member;
import io.assent.protocol.TransactionId;
import io.assent.protocol.participant.BranchAction;
import io.assent.protocol.participant.BranchEvent;
import io.assent.protocol.participant.BranchEvent.Obstacle;
import io.assent.protocol.participant.BranchEvent.PrepareResult;
import io.assent.protocol.participant.BranchEvent.TombstoneResult;
import io.assent.protocol.participant.Facts;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Executes branch actions on a {@link Database} with random delays, errors and lost responses. Unlike an embedded
 * database, a database server can complete a command after the calling process has crashed.
 */
final class DatabaseDriver {

    private final Simulation world;
    private final Scheduler scheduler;
    private final Database database;
    private final boolean server;
    private final boolean binds;
    private final boolean tears;
    private final List<Write> writing = new ArrayList<>();

    /** A branch action requested by a process that may crash before it completes. */
    record Command(
            TransactionId transaction,
            Database.@Nullable Session session,
            BranchAction.Reporting action,
            BooleanSupplier alive,
            Runnable crash) {}

    /** A write in progress in an embedded database, and its effect once it is durable. */
    private record Write(Command command, Runnable effect) {}

    DatabaseDriver(Simulation world, Database database, boolean server, boolean binds) {
        this.world = world;
        this.scheduler = world.scheduler();
        this.database = database;
        this.server = server;
        this.binds = binds;
        tears = !server && world.config().faults().torn();
    }

    Database database() {
        return database;
    }

    /** Closes the connection of a crashed process. A database server does so after a delay. */
    void connectionLost(Database.Session session) {
        if (server) {
            scheduler.after(scheduler.between(0, 1_500), "connection lost", () -> database.close(session));
        } else {
            database.close(session);
        }
    }

    void execute(Command command, Consumer<Database.@Nullable Session> connection, Consumer<BranchEvent> report) {
        switch (command.action()) {
            case BranchAction.BeginWork a -> beginWork(command, a, connection, report);
            case BranchAction.EndAndPrepare a -> prepare(command, report);
            case BranchAction.CommitPrepared a -> commit(command, report);
            case BranchAction.CommitOnePhase a -> commitOnePhase(command, report);
            case BranchAction.RollBackLive a -> rollBack(command, false, connection, report);
            case BranchAction.RollBack a -> rollBack(command, true, connection, report);
            case BranchAction.WriteTombstone a -> writeTombstone(command, report);
            case BranchAction.WriteKnown a -> persistDecision(command, a.members(), report);
            case BranchAction.ReadFacts a -> readFacts(command, a.again(), report);
        }
    }

    private void writerMayDie(Command command) {
        if (!world.isHealed() && scheduler.chance(0.005)) {
            scheduler.after(scheduler.between(0, 4), "kill writer", () -> {
                if (command.alive().getAsBoolean()) {
                    command.crash().run();
                }
            });
        }
    }

    /** Crashes an embedded database with its process. Each write in progress is kept, torn or lost. */
    void processDied() {
        for (Write write : List.copyOf(writing)) {
            if (!write.command().alive().getAsBoolean()) {
                writing.remove(write);
                int left = scheduler.below(3);
                if (left == 1) {
                    world.trace().moment("a database kept what its dying process was writing");
                    write.effect().run();
                } else if (left == 2) {
                    world.trace().moment("a torn record of a database is read as not written");
                }
            }
        }
    }

    /** Runs the effect after a random delay, unless a crash prevents it. */
    private void soon(Command command, String label, Runnable effect) {
        Write write = new Write(command, effect);
        if (tears) {
            writing.add(write);
            writerMayDie(command);
        }
        scheduler.after(scheduler.between(0, 8), label, () -> {
            writing.remove(write);
            if (command.alive().getAsBoolean()) {
                effect.run();
            } else if (server && scheduler.chance(0.5)) {
                world.trace().moment("database went on after its process had died");
                effect.run();
            }
        });
    }

    private void line(Command command, String text) {
        world.trace().line(database.participant(), () -> "database: " + text + " " + world.name(command.transaction()));
    }

    private void reportLater(Consumer<BranchEvent> report, BranchEvent event) {
        scheduler.after(scheduler.between(0, 8), "report", () -> report.accept(event));
    }

    private void beginWork(
            Command command,
            BranchAction.BeginWork action,
            Consumer<Database.@Nullable Session> connection,
            Consumer<BranchEvent> report) {
        scheduler.after(scheduler.between(0, 8), "begin work", () -> {
            if (!command.alive().getAsBoolean()) {
                return;
            }
            Database.Session session = action.open() ? database.open(command.transaction()) : command.session();
            if (session == null) {
                reportLater(report, new BranchEvent.WorkNotBegun(Obstacle.KEY_HELD));
                return;
            }
            Obstacle obstacle = scheduler.chance(world.databaseError()) ? Obstacle.FAILED : null;
            if (obstacle == null && action.insertRow()) {
                obstacle = switch (database.insertRow(session)) {
                    case FREE -> null;
                    case TOMBSTONE -> Obstacle.TOMBSTONE;
                    case COMMITTED -> Obstacle.COMMITTED;
                    case HELD -> Obstacle.KEY_HELD;
                    case FORGOTTEN -> Obstacle.FORGOTTEN;
                };
            }
            if (obstacle == Obstacle.FORGOTTEN) {
                world.trace().moment("late work met a horizon that another instance was told");
            }
            if (obstacle != null) {
                if (action.open()) {
                    database.close(session);
                }
                reportLater(report, new BranchEvent.WorkNotBegun(obstacle));
                return;
            }
            connection.accept(session);
            reportLater(report, new BranchEvent.WorkBegan("k" + Integer.toUnsignedString(scheduler.bits()), 0));
        });
    }

    private void prepare(Command command, Consumer<BranchEvent> report) {
        Database.Session session = Objects.requireNonNull(command.session());
        if (scheduler.chance(world.databaseError())) {
            troubledPrepare(session, report);
            return;
        }
        soon(command, "prepare", () -> {
            PrepareResult result = database.prepare(session);
            line(command, "prepare = " + result);
            world.trace().moment("prepared, vote not sent yet");
            reportLater(report, new BranchEvent.PrepareEnded(result));
            if (scheduler.chance(world.crashAtPrepared())) {
                command.crash().run();
            }
        });
    }

    private void troubledPrepare(Database.Session session, Consumer<BranchEvent> report) {
        int kind = scheduler.below(4);
        if (kind == 0) {
            database.close(session);
            reportLater(report, new BranchEvent.PrepareEnded(PrepareResult.FAILED));
        } else if (kind == 1) {
            database.close(session);
            reportLater(report, new BranchEvent.PrepareEnded(PrepareResult.UNKNOWN));
        } else if (kind == 2 || !server) {
            database.prepare(session);
            reportLater(report, new BranchEvent.PrepareEnded(PrepareResult.UNKNOWN));
        } else {
            // The connection breaks, but the server still prepares the branch later.
            world.trace().moment("prepare of unknown result happens later");
            session.inFlight = true;
            scheduler.after(scheduler.between(5, 1_200), "late prepare", () -> {
                session.inFlight = false;
                database.prepare(session);
                session.bound = false;
            });
            reportLater(report, new BranchEvent.PrepareEnded(PrepareResult.UNKNOWN));
        }
    }

    private void commit(Command command, Consumer<BranchEvent> report) {
        boolean error = scheduler.chance(world.databaseError());
        if (error && scheduler.chance(0.4)) {
            reportLater(report, new BranchEvent.CommitEnded(false));
            return;
        }
        soon(command, "commit", () -> {
            boolean done = database.commit(command.transaction(), command.session(), binds);
            line(command, done ? "commit" : "commit = no such branch");
            world.trace()
                    .moment(done ? "branch committed, not acknowledged yet" : "commit of a branch that is missing");
            boolean certain = done || world.hooks().takesMissingForCommitted();
            reportLater(report, new BranchEvent.CommitEnded(certain && !error));
        });
    }

    private void commitOnePhase(Command command, Consumer<BranchEvent> report) {
        Database.Session session = Objects.requireNonNull(command.session());
        boolean error = scheduler.chance(world.databaseError());
        if (error && server && scheduler.chance(0.4)) {
            session.inFlight = true;
            scheduler.after(scheduler.between(5, 1_200), "late commit in one phase", () -> {
                session.inFlight = false;
                boolean done = database.commitOnePhase(session);
                world.trace()
                        .moment(done ? "one-phase commit of unknown result happened later" : "late commit too late");
            });
            reportLater(report, new BranchEvent.CommitEnded(false));
            return;
        }
        if (error && scheduler.chance(0.4)) {
            database.close(session);
            reportLater(report, new BranchEvent.CommitEnded(false));
            return;
        }
        soon(command, "commit in one phase", () -> {
            boolean done = database.commitOnePhase(session);
            line(command, "commit in one phase = " + done);
            world.trace().moment("committed in one phase, outcome not sent yet");
            reportLater(report, new BranchEvent.CommitEnded(done && !error));
        });
    }

    private void rollBack(
            Command command,
            boolean prepared,
            Consumer<Database.@Nullable Session> connection,
            Consumer<BranchEvent> report) {
        Database.Session own = command.session();
        soon(command, "roll back", () -> {
            if (prepared && !scheduler.chance(world.databaseError())) {
                database.rollBackPrepared(command.transaction(), own, binds);
            }
            if (own != null) {
                database.close(own);
            }
            line(command, "roll back");
            connection.accept(null);
            reportLater(report, new BranchEvent.RollbackEnded());
        });
    }

    private void writeTombstone(Command command, Consumer<BranchEvent> report) {
        boolean error = scheduler.chance(world.databaseError());
        if (error && scheduler.chance(0.5)) {
            reportLater(report, new BranchEvent.TombstoneEnded(TombstoneResult.UNKNOWN));
            return;
        }
        soon(command, "tombstone", () -> {
            TombstoneResult result = world.hooks().writesTombstones()
                    ? database.writeTombstone(command.transaction())
                    : TombstoneResult.STANDS;
            line(command, "tombstone = " + result);
            if (result == TombstoneResult.KEY_HELD) {
                world.trace().moment("tombstone found its key held");
                scheduler.after(200, "lock timeout", () -> report.accept(new BranchEvent.TombstoneEnded(result)));
            } else {
                reportLater(report, new BranchEvent.TombstoneEnded(error ? TombstoneResult.UNKNOWN : result));
            }
        });
    }

    private void persistDecision(Command command, List<Member> members, Consumer<BranchEvent> report) {
        boolean error = scheduler.chance(world.databaseError());
        if (error && scheduler.chance(0.5)) {
            reportLater(report, new BranchEvent.KnownWritten(false));
            return;
        }
        soon(command, "write the decision down", () -> {
            if (world.hooks().persistsDecision()) {
                database.persistDecision(command.transaction(), members);
            }
            line(command, "decision written down");
            world.trace().moment("pre-committed, not acknowledged yet");
            world.injector().coordinatorsMayFail();
            reportLater(report, new BranchEvent.KnownWritten(!error));
        });
    }

    /** Reads the prepared branches before the row, so that a commit between the two reads is not missed. */
    private void readFacts(Command command, boolean again, Consumer<BranchEvent> report) {
        long pause = again ? 60 : 0;
        scheduler.after(pause + scheduler.between(0, 6), "read prepared", () -> {
            boolean prepared = database.isPrepared(command.transaction());
            scheduler.after(scheduler.between(0, 6), "read row", () -> {
                Facts row = database.row(command.transaction());
                List<Member> known = database.known(command.transaction());
                Facts promised = known == null ? Facts.PREPARED : Facts.PRE_COMMITTED;
                Facts facts = prepared ? promised : row;
                if (facts == Facts.NONE && database.horizon().covers(command.transaction())) {
                    facts = Facts.FORGOTTEN;
                }
                boolean unreadable = scheduler.chance(world.databaseError());
                List<Member> members = known == null ? List.of() : known;
                reportLater(
                        report, new BranchEvent.FactsRead(unreadable ? Facts.UNREADABLE : facts, null, null, members));
            });
        });
    }
}
