package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import io.assent.participant.internal.saga.LraClient;
import io.assent.participant.internal.saga.ResumptionReporter;
import io.assent.participant.internal.saga.SagaKeyTable;
import io.assent.participant.internal.saga.SagaKeys;
import io.assent.participant.internal.saga.SagaObserver;
import io.assent.participant.internal.saga.SagaResumer;
import io.assent.participant.internal.saga.ShutdownWatch;
import io.assent.participant.internal.saga.StepCallbacks;
import io.assent.participant.internal.saga.StepCatalog;
import io.assent.participant.internal.saga.StepRunner;
import io.assent.participant.internal.saga.StepTable;
import io.assent.participant.internal.saga.http.CallbackFilter;
import io.assent.participant.internal.saga.http.SagaEndpoint;
import io.assent.participant.internal.value.CallerContext;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.spring.XaParticipant;
import io.assent.protocol.wire.ParticipantPaths;
import io.assent.protocol.wire.Urls;
import java.net.URI;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.web.servlet.ServletRegistrationBean;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.util.function.ThrowingConsumer;
import org.springframework.util.function.ThrowingSupplier;

/**
 * Configures the parts of sagas that need a participant's database: the steps, the endpoint at which coordinators call
 * back to complete or compensate them, and the idempotency keys.
 *
 * <p>The beans for steps and keys are lazy, so that only a service that uses them gets their tables.
 * {@link SagaAutoConfiguration} requests them at startup if an annotation needs them.
 */
@AutoConfiguration(after = {SagaAutoConfiguration.class, ParticipantWebAutoConfiguration.class})
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(XaParticipant.class)
public final class SagaStepAutoConfiguration {

    /** The table of each participant, by its ID. Steps and callbacks share it, so that both know its latest identity. */
    private final Map<String, StepTable> stepTables = new ConcurrentHashMap<>();

    @Bean
    @Lazy
    StepRunner assentStepRunner(
            ConfigurableListableBeanFactory beans,
            ApplicationContext context,
            LraClient coordinators,
            ObjectProvider<SagaObserver> observer)
            throws SQLException {
        List<StepTable> tables = new ArrayList<>();
        for (ParticipantBeans participant : ParticipantBeans.all(beans)) {
            StepTable table = stepTable(participant);
            DatabaseConfiguration.setUpTables(participant, StepTable.SCHEMA, "Saga steps");
            table.refreshIdentity();
            tables.add(table);
        }
        return new StepRunner(
                () -> beans.getBean(StepCatalog.class),
                tables,
                coordinators,
                new CallerContext(beans),
                new SpringTransactions(context),
                observer.getIfAvailable(() -> SagaObserver.NONE));
    }

    /**
     * Stores the idempotency keys in the main database. Their table is not created or validated until
     * {@link SagaKeys#start} is called.
     */
    @Bean
    @Lazy
    SagaKeys assentSagaKeys(
            ConfigurableApplicationContext context,
            LraClient coordinators,
            InitiatorProperties properties,
            ShutdownWatch shutdown) {
        ParticipantBeans main = ParticipantBeans.all(context.getBeanFactory()).getFirst();
        SagaKeyTable table = new SagaKeyTable(
                main.get(ParticipantDatabase.Opened.class).sql(),
                properties.initiator().timeout());
        return new SagaKeys(
                table,
                ThrowingConsumer.of(
                        tables -> DatabaseConfiguration.setUpTables(main, tables, "The idempotency keys of sagas")),
                coordinators,
                context.getEnvironment().getProperty("spring.application.name"),
                UnitAutoConfiguration.orm(context),
                shutdown::isStopping);
    }

    @Bean
    ShutdownWatch assentShutdownWatch() {
        return new ShutdownWatch();
    }

    /** Also runs in a release without keys if their table exists, so that it can report the calls of an earlier one. */
    @Bean
    SagaResumer assentSagaResumer(
            ConfigurableApplicationContext context,
            CoordinatorClient coordinators,
            InitiatorProperties properties,
            ServiceSecurity security,
            ObjectProvider<SagaObserver> observer) {
        ParticipantBeans main = ParticipantBeans.all(context.getBeanFactory()).getFirst();
        Supplier<Optional<SagaKeys>> keys = ThrowingSupplier.of(() -> {
            boolean isUsed = context.getBean(StepCatalog.class).hasIdempotencyKeys()
                    || main.get(ParticipantDatabase.class).has(SagaKeyTable.EXTENSION);
            return isUsed ? Optional.of(context.getBean(SagaKeys.class)) : Optional.empty();
        });
        Supplier<RestCoordinatorClient> client =
                SingletonSupplier.of(() -> InitiatorAutoConfiguration.restClient(coordinators, properties, security));
        ResumptionReporter reporter = new ResumptionReporter(
                main.id(),
                report -> client.get()
                        .reportResumptions(
                                report, Deadline.in(properties.initiator().requestTimeout())));
        return new SagaResumer(keys, context, reporter, observer.getIfAvailable(() -> SagaObserver.NONE));
    }

    /**
     * Returns a participant's table of steps. A saga can outlive this instance, so the callbacks for a step go to the
     * fallback URL, which all instances share, if there is one.
     */
    private StepTable stepTable(ParticipantBeans participant) {
        URI fallback = participant.properties().fallbackUrl();
        EndpointUrl url = participant.shared(EndpointUrl.class);
        StepTable table = new StepTable(
                participant.id(),
                () -> callbackUrl(fallback == null ? url.base() : fallback.toString(), participant),
                participant.get(ParticipantDatabase.Opened.class).sql());
        return stepTables.computeIfAbsent(participant.id(), _ -> table);
    }

    private static String callbackUrl(String base, ParticipantBeans participant) {
        return Urls.trimTrailingSlashes(base) + ParticipantPaths.SAGAS + "/" + participant.id();
    }

    @Bean
    StepCallbacks assentStepCallbacks(ApplicationContext context, ObjectProvider<SagaObserver> observer) {
        return new StepCallbacks(
                () -> context.getBean(StepCatalog.class),
                context,
                new CallerContext(context),
                new SpringTransactions(context),
                observer.getIfAvailable(() -> SagaObserver.NONE));
    }

    /**
     * Registers the servlet that receives the callbacks. It exists even if the application has no steps, so that a
     * callback for a step of the application's earlier release fails with an explanation.
     */
    @Bean
    ServletRegistrationBean<SagaEndpoint> assentSagaEndpoint(
            ConfigurableListableBeanFactory beans, StepCallbacks callbacks) {
        List<SagaEndpoint.Participant> participants = ParticipantBeans.all(beans).stream()
                .map(this::callbackRecipient)
                .toList();
        return new ServletRegistrationBean<>(new SagaEndpoint(callbacks, participants), ParticipantPaths.SAGAS + "/*");
    }

    /**
     * Returns a participant's table of steps and the authentication of its callbacks. A callback's signature is checked
     * against the URL of the service's main endpoint, even for an additional database, so the URL suffix is empty.
     */
    private SagaEndpoint.Participant callbackRecipient(ParticipantBeans participant) {
        return new SagaEndpoint.Participant(
                stepTable(participant), ParticipantWebAutoConfiguration.authentication(participant, ""));
    }

    @Bean
    EndpointFilterRegistration assentSagaEndpointFilter(ServletRegistrationBean<SagaEndpoint> endpoint) {
        return new EndpointFilterRegistration(
                new CallbackFilter(Objects.requireNonNull(endpoint.getServlet())), endpoint);
    }
}
