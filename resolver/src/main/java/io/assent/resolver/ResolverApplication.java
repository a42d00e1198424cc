package io.assent.resolver;

import io.assent.participant.autoconfigure.InitiatorProperties;
import io.assent.participant.autoconfigure.ParticipantProperties;
import io.assent.participant.autoconfigure.StandaloneEngineConfiguration;
import io.assent.participant.internal.xa.engine.EngineDatabase;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.actuate.autoconfigure.endpoint.web.WebEndpointProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.web.servlet.handler.MappedInterceptor;

/**
 * Serves the participant endpoint for one database whose branches are prepared by other processes.
 *
 * <p>The SDK's engine provides the endpoint, authentication, recovery, horizons and metrics. The resolver adds the SQL
 * routines that guard a client's branch, and derives votes and waits from the database. It keeps no state of its own,
 * so any number of instances can serve one database.
 */
@SpringBootConfiguration(proxyBeanMethods = false)
@Import({ResolverEngine.class, StandaloneEngineConfiguration.class, BootAutoConfigurations.class})
public final class ResolverApplication {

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
    static SchemaHealth schemaHealthIndicator(
            DataSource dataSource, ParticipantProperties properties, EngineDatabase.Opened database) {
        return new SchemaHealth(dataSource, properties.schema(), database.tables());
    }

    /** Leaves only the health endpoint open, because an orchestrator probes it without credentials. */
    @Bean
    static MappedInterceptor actuatorAccess(InitiatorProperties properties, WebEndpointProperties actuator) {
        return new MappedInterceptor(
                new String[] {actuator.getBasePath() + "/**"},
                new String[] {actuator.getBasePath() + "/health/**"},
                ActuatorAccess.of(properties.security()));
    }
}
