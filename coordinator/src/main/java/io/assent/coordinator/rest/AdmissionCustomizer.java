package io.assent.coordinator.rest;

import java.util.concurrent.Executor;
import org.springframework.boot.tomcat.ConfigurableTomcatWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.stereotype.Component;

/**
 * Lets {@link Admission} see requests before they have a thread. It runs after Boot's customizer, which has set the executor
 * of virtual threads; without these the server's own pool is the bound.
 */
@Component
final class AdmissionCustomizer implements WebServerFactoryCustomizer<ConfigurableTomcatWebServerFactory> {

    private final Admission admission;

    AdmissionCustomizer(Admission admission) {
        this.admission = admission;
    }

    @Override
    public void customize(ConfigurableTomcatWebServerFactory factory) {
        factory.addProtocolHandlerCustomizers(handler -> {
            Executor threads = handler.getExecutor();
            if (threads != null) {
                handler.setExecutor(admission.watching(threads));
            }
        });
    }
}
