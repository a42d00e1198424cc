package io.assent.participant.autoconfigure;

import io.assent.participant.internal.action.UnhandledActions;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.branch.CommitGate;
import io.assent.participant.internal.xa.branch.ParticipantIdentity;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.participant.internal.xa.engine.EngineDatabase;
import io.assent.participant.internal.xa.engine.EngineEnvironment;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.participant.internal.xa.spring.ResourceBinding;
import io.assent.participant.internal.xa.spring.XaParticipant;
import io.assent.participant.internal.xa.store.ParticipantTables;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.util.function.SingletonSupplier;

/**
 * Defines a participant's engine, and the beans that connect it to the application's transactions and actions.
 *
 * <p>Each database of the service is a participant, and gets its own set of these beans. {@code participant.get}
 * returns another bean of that set, and {@code participant.shared} returns a bean that exists once for the whole
 * service.
 */
final class BranchBeans extends ParticipantBeanRegistrar {

    @Override
    List<Recipe> recipes(ParticipantBeans participant) {
        return List.of(
                recipe(ParticipantEngine.class, () -> engine(participant)),
                recipe(
                        BranchRegistry.class,
                        () -> participant.get(ParticipantEngine.class).branches()),
                recipe(ParticipantMessages.class, () -> messages(participant)),
                recipe(ParticipantIdentity.class, () -> identity(participant)),
                recipe(XaParticipant.class, () -> xaParticipant(participant)));
    }

    private static ParticipantEngine engine(ParticipantBeans participant) {
        Tracing tracing =
                participant.beanFactory().getBeanProvider(Tracing.class).getIfAvailable(() -> Tracing.OFF);
        ParticipantEngine engine = new ParticipantEngine(
                participant.get(BranchResource.class),
                participant.get(Ledger.class),
                participant.get(ParticipantDatabase.Opened.class).waits(),
                participant.shared(EngineEnvironment.class));
        if (tracing.isOn()) {
            engine.branches().observeIn(tracing.observations());
        }
        return engine;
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

    private static ParticipantMessages messages(ParticipantBeans participant) {
        CommitGate gate = gate(participant);
        return participant.get(ParticipantEngine.class).newMessageHandler(gate);
    }

    private static ParticipantIdentity identity(ParticipantBeans participant) {
        EndpointUrl url = participant.shared(EndpointUrl.class);
        URI fallback = participant.properties().fallbackUrl();
        String suffix = participant.endpointSuffix();
        InstanceAddress address =
                participant.beanFactory().getBeanProvider(InstanceAddress.class).getIfAvailable(() -> _ -> null);
        return new ParticipantIdentity(
                participant.id(),
                () -> url.get() + suffix,
                fallback == null ? null : EndpointUrl.forBaseUrl(fallback) + suffix,
                () -> address.at(url.get()),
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
        ParticipantEngine engine = participant.get(ParticipantEngine.class);
        return new XaParticipant(
                engine.branches(),
                engine.drain(),
                participant.get(ParticipantIdentity.class),
                engine.incarnations(),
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
}
