package io.assent.participant.autoconfigure;

import io.assent.participant.internal.advice.SpringTransactions;
import io.assent.participant.internal.saga.LraClient;
import io.assent.participant.internal.saga.SagaKeyTable;
import io.assent.participant.internal.saga.SagaKeys;
import io.assent.participant.internal.saga.SagaObserver;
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
import java.util.Objects;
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
import org.springframework.util.function.ThrowingConsumer;

/**
 * Configures the steps of a participant, the endpoint for their callbacks, and the idempotency keys of its sagas. Only a
 * service that uses steps or keys gets their table.
 */
@AutoConfiguration(after = {SagaAutoConfiguration.class, ParticipantWebAutoConfiguration.class})
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnBean(XaParticipant.class)
public final class SagaStepAutoConfiguration {

    @Bean
    @Lazy
    StepRunner assentStepRunner(
            ConfigurableListableBeanFactory beans,
            ApplicationContext context,
            LraClient coordinators,
            ObjectProvider<SagaObserver> observer)
            throws SQLException {
        List<StepTable> tables = new ArrayList<>();
        for (ParticipantBeans own : ParticipantBeans.all(beans)) {
            tables.add(table(own));
            DatabaseConfiguration.prepareTables(own, StepTable.SCHEMA, "Saga steps");
        }
        return new StepRunner(
                () -> beans.getBean(StepCatalog.class),
                tables,
                coordinators,
                new CallerContext(beans),
                new SpringTransactions(context),
                observer.getIfAvailable(() -> SagaObserver.NONE));
    }

    /** The keys are in the main database. An application that passes them only to {@code Sagas} prepares it on first use. */
    @Bean
    @Lazy
    SagaKeys assentSagaKeys(ConfigurableApplicationContext context, LraClient coordinators) {
        ParticipantBeans main = ParticipantBeans.all(context.getBeanFactory()).getFirst();
        SagaKeyTable table =
                new SagaKeyTable(main.get(ParticipantDatabase.Opened.class).sql());
        return new SagaKeys(
                table,
                ThrowingConsumer.of(
                        tables -> DatabaseConfiguration.prepareTables(main, tables, "The idempotency keys of sagas")),
                coordinators,
                context.getEnvironment().getProperty("spring.application.name"),
                UnitAutoConfiguration.orm(context));
    }

    /** A saga can outlive this instance, so its callbacks go to the address of all instances if there is one. */
    private static StepTable table(ParticipantBeans own) {
        URI fallback = own.properties().fallbackUrl();
        EndpointUrl url = own.shared(EndpointUrl.class);
        return new StepTable(
                own.id(),
                () -> endpoint(fallback == null ? url.base() : fallback.toString(), own),
                own.get(ParticipantDatabase.Opened.class).sql());
    }

    private static String endpoint(String base, ParticipantBeans own) {
        return Urls.trimTrailingSlashes(base) + ParticipantPaths.SAGAS + "/" + own.id();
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

    /** Exists even without steps, so that the callbacks for those of an earlier release fail with an explanation. */
    @Bean
    ServletRegistrationBean<SagaEndpoint> assentSagaEndpoint(
            ConfigurableListableBeanFactory beans, StepCallbacks callbacks) {
        List<SagaEndpoint.Participant> participants = ParticipantBeans.all(beans).stream()
                .map(own -> new SagaEndpoint.Participant(table(own), ParticipantWebAutoConfiguration.access(own, "")))
                .toList();
        return new ServletRegistrationBean<>(new SagaEndpoint(callbacks, participants), ParticipantPaths.SAGAS + "/*");
    }

    @Bean
    EndpointFilterRegistration assentSagaEndpointFilter(ServletRegistrationBean<SagaEndpoint> endpoint) {
        return new EndpointFilterRegistration(
                new CallbackFilter(Objects.requireNonNull(endpoint.getServlet())), endpoint);
    }
}
