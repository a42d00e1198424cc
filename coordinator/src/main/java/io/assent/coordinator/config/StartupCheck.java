package io.assent.coordinator.config;

import org.springframework.boot.context.event.ApplicationPreparedEvent;
import org.springframework.context.ApplicationListener;

/** Checks the heap and the configuration as the node starts. An embedded node has no such listener. */
public final class StartupCheck implements ApplicationListener<ApplicationPreparedEvent> {

    @Override
    public void onApplicationEvent(ApplicationPreparedEvent event) {
        new HeapSettings(Runtime.getRuntime().maxMemory()).requireMinimum();
        ConfigurationCheck.register(event.getApplicationContext());
    }
}
