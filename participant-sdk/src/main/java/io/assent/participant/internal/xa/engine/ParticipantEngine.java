package io.assent.participant.internal.xa.engine;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.xa.branch.BranchDrain;
import io.assent.participant.internal.xa.branch.BranchRecovery;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.branch.CommitGate;
import io.assent.participant.internal.xa.branch.ContradictionReporter;
import io.assent.participant.internal.xa.branch.DirectVotes;
import io.assent.participant.internal.xa.branch.HorizonTracker;
import io.assent.participant.internal.xa.branch.IncarnationTracker;
import io.assent.participant.internal.xa.branch.LateCommitReporter;
import io.assent.participant.internal.xa.branch.MessageHandler;
import io.assent.participant.internal.xa.branch.NoticeCounters;
import io.assent.participant.internal.xa.branch.PeriodicReporter;
import io.assent.participant.internal.xa.branch.WaitReporter;
import io.assent.participant.internal.xa.branch.WaitSource;
import java.util.List;

/**
 * Assembles the engine of one participant, which votes on the branches of one database, completes them and recovers
 * them. The engine runs no application code and needs no container.
 *
 * <p>Its <i>host</i> is the SDK's auto-configuration or the resolver. A host takes these steps:
 *
 * <ol>
 *   <li>It opens an {@link EngineDatabase}, and creates the engine from its parts, which it may decorate.
 *   <li>It serves a {@linkplain #newMessageHandler message handler} at the participant's endpoint.
 *   <li>It calls {@link #start}. It may call {@link #startRecoveryEarly} before.
 *   <li>At a shutdown, it performs both steps of the {@link #drain}, and calls {@link #stop}. It then closes the message
 *       handler, the engine and the database, in that order.
 * </ol>
 */
public final class ParticipantEngine implements AutoCloseable {

    private final NoticeCounters notices;
    private final BranchRegistry branches;
    private final IncarnationTracker incarnations;
    private final HorizonTracker horizons;
    private final DirectVotes directVotes;
    private final BranchRecovery recovery;
    private final List<PeriodicReporter> reporters;
    private final BranchDrain drain;

    /**
     * Creates an engine that has not started.
     *
     * @param resource the participant's branches
     * @param ledger its records of coordinator groups and their horizons
     * @param waits reports what its branches are waiting for
     */
    public ParticipantEngine(BranchResource resource, Ledger ledger, WaitSource waits, EngineEnvironment environment) {
        String participant = resource.participant();
        CoordinatorClient coordinators = environment.coordinators();
        EngineEnvironment.Timing timing = environment.timing();
        this.notices = new NoticeCounters(participant);
        this.branches = new BranchRegistry(
                resource, ledger, notices, environment.peers(), timing.initialLookupDelay(), timing.maxLookupDelay());
        this.incarnations = new IncarnationTracker(ledger, coordinators);
        this.horizons = new HorizonTracker(branches, resource, ledger, coordinators);
        this.directVotes = environment.directVotes();
        this.recovery =
                new BranchRecovery(branches, horizons, incarnations, coordinators, notices, timing.scanInterval());
        this.reporters = List.of(
                new WaitReporter(participant, waits, coordinators),
                new ContradictionReporter(participant, notices, environment.contradictions()),
                new LateCommitReporter(branches, ledger, environment.lateCommits()));
        this.drain = new BranchDrain(branches, timing.drainTimeout());
    }

    /**
     * Creates the handler of the coordinators' messages, and makes the branches' callbacks wait at the same gate. This
     * is a separate step, because a gate can depend on the engine's branches, and on tables that a migration creates
     * only after recovery has started.
     */
    public MessageHandler newMessageHandler(CommitGate gate) {
        branches.delayCallbacksBy(gate);
        return new MessageHandler(branches, incarnations, horizons, directVotes, gate);
    }

    public BranchRegistry branches() {
        return branches;
    }

    public IncarnationTracker incarnations() {
        return incarnations;
    }

    public NoticeCounters notices() {
        return notices;
    }

    public BranchDrain drain() {
        return drain;
    }

    /** Completes the branches of an earlier run whose outcome a coordinator knows, and then starts recovery. */
    public void startRecoveryEarly() {
        recovery.startEarly();
    }

    /** Starts recovery and the reports to the coordinators. An engine can start again after a stop. */
    public void start() {
        recovery.start();
        reporters.forEach(PeriodicReporter::start);
    }

    /** Stops recovery and the reports. Call this after the drain, which relies on them while it waits for outcomes. */
    public void stop() {
        reporters.forEach(PeriodicReporter::stop);
        recovery.stop();
    }

    /** Waits for the running callbacks. It also stops the engine, whose recovery may have begun in a failed startup. */
    @Override
    public void close() {
        stop();
        branches.close();
    }
}
