package io.assent.coordinator;

import io.assent.coordinator.config.CoordinatorDefaults;
import io.assent.coordinator.config.DnsCacheSettings;
import io.assent.coordinator.config.StartupCheck;
import io.assent.coordinator.operations.AsyncLogging;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.context.event.ApplicationPreparedEvent;
import org.springframework.boot.context.properties.ConfigurationPropertiesScan;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;

/** Starts one coordinator node. */
@SpringBootApplication
@ConfigurationPropertiesScan
public class CoordinatorApplication {

    /**
     * Starts the node, or prints help or the version and returns.
     *
     * @param args properties as {@code --name=value}, or {@code --help} or {@code --version}
     */
    public static void main(String[] args) {
        String output = CommandLine.outputFor(List.of(args));
        if (output != null) {
            System.out.writeBytes(output.getBytes(StandardCharsets.UTF_8));
            return;
        }
        SpringApplication application = application();
        application.addInitializers(new AsyncLogging());
        application.run(args);
    }

    static ConfigurableApplicationContext start(String... args) {
        return application().run(args);
    }

    private static SpringApplication application() {
        DnsCacheSettings.shorten();
        SpringApplication application = new SpringApplication(CoordinatorApplication.class);
        application.addListeners(new CoordinatorDefaults(), new StartupCheck(), new StartupNotice());
        return application;
    }

    /** Explains the silence while the node creates its components and opens its data, as soon as logging works. */
    private static final class StartupNotice implements ApplicationListener<ApplicationPreparedEvent> {

        @Override
        public void onApplicationEvent(ApplicationPreparedEvent event) {
            LoggerFactory.getLogger(CoordinatorApplication.class)
                    .info("Loading the coordinator and its data, which can take a minute. Until the HTTP port opens,"
                            + " health checks fail and other nodes report this node as DOWN");
        }
    }
}
