package io.assent.coordinator.rest;

import io.assent.coordinator.routing.OwnUrl;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.context.event.EventListener;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Component;

/** Logs the URLs of the console and the API documentation when the node has started. */
@Component
final class StartupUrlLogger {

    private static final Logger LOG = LoggerFactory.getLogger(StartupUrlLogger.class);

    private final OwnUrl ownUrl;
    private final Environment environment;

    StartupUrlLogger(OwnUrl ownUrl, Environment environment) {
        this.ownUrl = ownUrl;
        this.environment = environment;
    }

    @EventListener(ApplicationReadyEvent.class)
    void logUrls() {
        LOG.info("Console: {}/console/", ownUrl.listeningUrl());
        if (isEnabled("springdoc.api-docs.enabled") && isEnabled("springdoc.swagger-ui.enabled")) {
            String path = environment.getProperty("springdoc.swagger-ui.path", "/swagger-ui.html");
            LOG.info("API documentation: {}{}", ownUrl.listeningUrl(), path);
        }
    }

    private boolean isEnabled(String property) {
        return environment.getProperty(property, Boolean.class, true);
    }
}
