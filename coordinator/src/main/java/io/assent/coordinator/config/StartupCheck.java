package io.assent.coordinator.config;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.event.ApplicationPreparedEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.core.env.ConfigurableEnvironment;

/** Checks the heap and the configuration before the node touches its data. An embedded node has no such listener. */
public final class StartupCheck implements ApplicationListener<ApplicationPreparedEvent> {

    @Override
    public void onApplicationEvent(ApplicationPreparedEvent event) {
        new HeapSettings(Runtime.getRuntime().maxMemory()).requireMinimum();
        ConfigurableEnvironment environment = event.getApplicationContext().getEnvironment();
        Logger log = LoggerFactory.getLogger(ConfigurationCheck.class);
        KnownProperties.load().ifPresent(known -> new ConfigurationCheck(known, environment).run(log::warn));
    }
}
