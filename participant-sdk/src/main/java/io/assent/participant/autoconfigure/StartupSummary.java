package io.assent.participant.autoconfigure;

import java.net.URI;
import java.util.List;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;

/** Logs one line with the SDK's effective settings, once the web server has its port. */
record StartupSummary(ConfigurableListableBeanFactory beans, List<URI> coordinators)
        implements ApplicationListener<ContextRefreshedEvent> {

    private static final Logger LOG = LoggerFactory.getLogger(StartupSummary.class);

    @Override
    @SuppressWarnings("ReferenceEquality")
    public void onApplicationEvent(ContextRefreshedEvent event) {
        if (event.getApplicationContext().getAutowireCapableBeanFactory() != beans) {
            return; // A child context, such as that of the management server.
        }
        if (beans.getBeanNamesForType(EndpointUrl.class).length == 0) {
            LOG.info("Assent is active without a participant: coordinators={}", coordinators);
            return;
        }
        LOG.info(
                "Assent is active: participant={} coordinators={} endpoint={}",
                ParticipantBeans.all(beans).stream().map(ParticipantBeans::id).collect(Collectors.joining(",")),
                coordinators,
                beans.getBean(EndpointUrl.class).ifKnown().orElse("unknown"));
    }
}
