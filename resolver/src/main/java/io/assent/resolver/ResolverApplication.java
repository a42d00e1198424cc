package io.assent.resolver;

import io.assent.participant.StartupRefusedException;
import io.assent.participant.autoconfigure.InitiatorProperties;
import io.assent.participant.autoconfigure.ParticipantProperties;
import io.assent.participant.internal.xa.ParticipantDatabase;
import io.assent.participant.internal.xa.branch.CommitGate;
import io.assent.participant.internal.xa.store.TransactionKeyTable;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointProperties;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;
import org.springframework.web.servlet.handler.MappedInterceptor;

/**
 * Serves the participant endpoint for one database whose branches are prepared by other processes.
 *
 * <p>The SDK provides the endpoint, authentication, recovery, horizons and metrics. The resolver adds the SQL routines
 * that guard a client's branch, and derives votes and waits from the database. It keeps no state of its own, so any
 * number of instances can serve one database.
 */
@SpringBootApplication(proxyBeanMethods = false)
public final class ResolverApplication {

    private static final Logger LOG = LoggerFactory.getLogger(ResolverApplication.class);

    private ResolverApplication() {}

    public static void main(String[] arguments) {
        if (List.of(arguments).contains("--version")) {
            String version = ResolverApplication.class.getPackage().getImplementationVersion();
            String line = "Assent resolver " + version + ", Java " + Runtime.version() + "\n";
            System.out.writeBytes(line.getBytes(StandardCharsets.UTF_8));
            return;
        }
        SpringApplication application = new SpringApplication(ResolverApplication.class);
        application.addInitializers(new RequiredSettings(), new ManagementAddress());
        application.run(arguments);
    }

    @Bean
    static DatabaseSetup databaseSetup(BeanFactory beans) {
        return new DatabaseSetup(beans);
    }

    @Bean
    static SchemaHealth schemaHealthIndicator(
            DataSource dataSource, ParticipantProperties properties, ParticipantDatabase.Opened database) {
        return new SchemaHealth(dataSource, properties.schema(), database.sql());
    }

    /** Provides the table of the clients' idempotency keys. A service that uses no keys can do without it. */
    @Bean
    static SmartInitializingSingleton clientKeys(TransactionKeyTable keys) {
        return () -> {
            try {
                keys.setUp();
            } catch (StartupRefusedException e) {
                LOG.warn(
                        "Clients cannot use idempotency keys. {} {} Then restart the resolver.",
                        e.getMessage(),
                        e.action());
            }
        };
    }

    /** Leaves only the health endpoint open, because an orchestrator probes it without credentials. */
    @Bean
    static MappedInterceptor actuatorAccess(InitiatorProperties properties, WebEndpointProperties actuator) {
        return new MappedInterceptor(
                new String[] {actuator.getBasePath() + "/**"},
                new String[] {actuator.getBasePath() + "/health/**"},
                ActuatorAccess.of(properties.security()));
    }

    /** Clients have no actions. Without this bean, the SDK would look for their table before each commit. */
    @Bean
    static CommitGate assentCommitGate() {
        return CommitGate.OPEN;
    }
}
