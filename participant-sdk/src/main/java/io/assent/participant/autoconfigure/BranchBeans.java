package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.action.UnhandledActions;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.branch.BranchDrain;
import io.assent.participant.internal.xa.branch.BranchRecovery;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.branch.CommitGate;
import io.assent.participant.internal.xa.branch.ContradictionReporter;
import io.assent.participant.internal.xa.branch.DirectVotes;
import io.assent.participant.internal.xa.branch.HorizonTracker;
import io.assent.participant.internal.xa.branch.IncarnationTracker;
import io.assent.participant.internal.xa.branch.MessageHandler;
import io.assent.participant.internal.xa.branch.NoticeCounters;
import io.assent.participant.internal.xa.branch.ParticipantIdentity;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.participant.internal.xa.branch.PeerInquirer;
import io.assent.participant.internal.xa.branch.WaitReporter;
import io.assent.participant.internal.xa.engine.EngineDatabase;
import io.assent.participant.internal.xa.http.HeuristicsClient;
import io.assent.participant.internal.xa.spring.ResourceBinding;
import io.assent.participant.internal.xa.spring.XaParticipant;
import io.assent.participant.internal.xa.store.ParticipantTables;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Defines the beans that run and recover branches. A branch is the work of one database in one distributed transaction.
 *
 * <p>Each database of the service is a participant, and gets its own set of these beans. {@code participant.get}
 * returns another bean of that set, and {@code participant.shared} returns a bean that exists once for the whole
 * service.
 */
final class BranchBeans extends ParticipantBeanRegistrar {

    @Override
    List<Recipe> recipes(ParticipantBeans participant) {
        return List.of(
                recipe(NoticeCounters.class, () -> new NoticeCounters(participant.id())),
                recipe(BranchRegistry.class, () -> branches(participant)),
                recipe(IncarnationTracker.class, () -> incarnations(participant)),
                recipe(HorizonTracker.class, () -> horizons(participant)),
                recipe(ParticipantMessages.class, () -> messages(participant)),
                recipe(ParticipantIdentity.class, () -> identity(participant)),
                recipe(XaParticipant.class, () -> xaParticipant(participant)),
                recipe(BranchRecovery.class, () -> recovery(participant)),
                recipe(WaitReporter.class, () -> waitReporter(participant)),
                recipe(ContradictionReporter.class, () -> contradictionReporter(participant)),
                // The two steps of a shutdown are separate beans, because they stop in different life cycle phases.
                recipe(BranchDrain.AfterRequests.class, () -> participant.get(BranchDrain.class).new AfterRequests()),
                recipe(BranchDrain.class, () -> drain(participant)));
    }

    private static BranchRegistry branches(ParticipantBeans participant) {
        Tracing tracing =
                participant.beanFactory().getBeanProvider(Tracing.class).getIfAvailable(() -> Tracing.OFF);
        ParticipantProperties.Lookup lookup = participant.properties().lookup();
        BranchRegistry branches = new BranchRegistry(
                participant.get(BranchResource.class),
                participant.get(Ledger.class),
                participant.get(NoticeCounters.class),
                participant.shared(PeerInquirer.class),
                lookup.after(),
                lookup.longest());
        if (tracing.isOn()) {
            branches.observeIn(tracing.observations());
        }
        return branches;
    }

    private static IncarnationTracker incarnations(ParticipantBeans participant) {
        return new IncarnationTracker(participant.get(Ledger.class), participant.shared(CoordinatorClient.class));
    }

    private static HorizonTracker horizons(ParticipantBeans participant) {
        return new HorizonTracker(
                participant.get(BranchRegistry.class),
                participant.get(BranchResource.class),
                participant.get(Ledger.class),
                participant.shared(CoordinatorClient.class));
    }

    /**
     * Returns the gate that withholds the acknowledgement of a COMMIT until the branch's actions are confirmed. Even a
     * service without action handlers needs a gate, because another release of that service may have recorded actions
     * in the same database.
     */
    private static CommitGate gate(ParticipantBeans participant) {
        if (hasActionHandlers(participant)) {
            return participant.get(CommitGate.class);
        }
        ParticipantTables tables =
                participant.get(ParticipantDatabase.Opened.class).tables();
        EngineDatabase database = participant.get(ParticipantDatabase.class).engineDatabase();
        return new UnhandledActions(new ActionJournal(tables), database::hasJournal);
    }

    /** {@link ActionAutoConfiguration} registers the gate bean, and applies only if there is an action handler. */
    private static boolean hasActionHandlers(ParticipantBeans participant) {
        return participant.has(CommitGate.class);
    }

    /** Creates the handler of the coordinators' messages, and makes the branches' callbacks wait at the same gate. */
    private static ParticipantMessages messages(ParticipantBeans participant) {
        CommitGate gate = gate(participant);
        participant.get(BranchRegistry.class).delayCallbacksBy(gate);
        return new MessageHandler(
                participant.get(BranchRegistry.class),
                participant.get(IncarnationTracker.class),
                participant.get(HorizonTracker.class),
                participant.shared(DirectVotes.class),
                gate);
    }

    private static ParticipantIdentity identity(ParticipantBeans participant) {
        EndpointUrl url = participant.shared(EndpointUrl.class);
        URI fallback = participant.properties().fallbackUrl();
        String suffix = participant.endpointSuffix();
        return new ParticipantIdentity(
                participant.id(),
                () -> url.get() + suffix,
                fallback == null ? null : EndpointUrl.forBaseUrl(fallback) + suffix,
                allowsOnePhaseCommit(participant));
    }

    /**
     * A participant with action handlers must not commit in one phase. Such a commit has no acknowledgement that the
     * gate could withhold, so the transaction would finish before its actions are confirmed (rule R6).
     */
    private static boolean allowsOnePhaseCommit(ParticipantBeans participant) {
        return participant.get(BranchResource.class).onePhase() && !hasActionHandlers(participant);
    }

    private static XaParticipant xaParticipant(ParticipantBeans participant) {
        return new XaParticipant(
                participant.get(BranchRegistry.class),
                participant.get(BranchDrain.class),
                participant.get(ParticipantIdentity.class),
                participant.get(IncarnationTracker.class),
                new ResourceBinding(
                        participant.get(ParticipantDatabase.class).dataSourceName(),
                        SingletonSupplier.of(() -> transactionManager(participant)),
                        UnitAutoConfiguration.orm(participant.beanFactory()),
                        participant.get(ParticipantDatabase.Opened.class).access()));
    }

    /** Looked up on first use, because a JPA transaction manager is created after the database initializers. */
    private static Optional<PlatformTransactionManager> transactionManager(ParticipantBeans participant) {
        return participant
                .additionalDatabase()
                .map(database -> participant
                        .beanFactory()
                        .getBean(database.transactionManager(), PlatformTransactionManager.class))
                .or(() -> SpringTransactions.defaultManager(participant.beanFactory()));
    }

    private static BranchRecovery recovery(ParticipantBeans participant) {
        return new BranchRecovery(
                participant.get(BranchRegistry.class),
                participant.get(HorizonTracker.class),
                participant.get(IncarnationTracker.class),
                participant.shared(CoordinatorClient.class),
                participant.get(NoticeCounters.class),
                participant.properties().lookup().scan());
    }

    private static WaitReporter waitReporter(ParticipantBeans participant) {
        return new WaitReporter(
                participant.id(),
                participant.get(ParticipantDatabase.Opened.class).waits(),
                participant.shared(CoordinatorClient.class));
    }

    /** The client is created for the first report, which most services never send. */
    private static ContradictionReporter contradictionReporter(ParticipantBeans participant) {
        Supplier<TextRequests> requests = SingletonSupplier.of(() -> {
            InitiatorProperties properties = participant.shared(InitiatorProperties.class);
            return InitiatorAutoConfiguration.restClient(
                            participant.shared(CoordinatorClient.class),
                            properties,
                            participant.shared(ServiceSecurity.class))
                    .textRequests(properties.initiator().requestTimeout());
        });
        return new ContradictionReporter(
                participant.id(), participant.get(NoticeCounters.class), new HeuristicsClient(requests));
    }

    private static BranchDrain drain(ParticipantBeans participant) {
        return new BranchDrain(
                participant.get(BranchRegistry.class), participant.properties().drain());
    }
}
