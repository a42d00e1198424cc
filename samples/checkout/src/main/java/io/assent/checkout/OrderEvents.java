package io.assent.checkout;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.modulith.events.ApplicationModuleListener;
import org.springframework.modulith.events.FailedEventPublications;
import org.springframework.modulith.events.ResubmissionOptions;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;
import org.springframework.transaction.annotation.Propagation;

/** Delivers the events of committed orders. Spring Modulith stores each event in the order's transaction. */
@Component
class OrderEvents {

    /** An event can be delivered more than once. Consumers recognize a repetition by its order. */
    record OrderPlaced(String order) {}

    private final KafkaTemplate<String, String> kafka;
    private final FailedEventPublications failed;
    private final CheckoutProperties properties;

    OrderEvents(KafkaTemplate<String, String> kafka, FailedEventPublications failed, CheckoutProperties properties) {
        this.kafka = kafka;
        this.failed = failed;
        this.properties = properties;
    }

    /** The publication is complete when this method returns, so it waits for the broker. */
    @ApplicationModuleListener(propagation = Propagation.NOT_SUPPORTED)
    void deliver(OrderPlaced event) throws IOException {
        String topic = properties.topic();
        if (topic != null) {
            kafka.send(topic, event.order(), event.order()).join();
        } else {
            Path log = properties.dataDir().toPath().resolve("events.log");
            Files.writeString(log, event.order() + "\n", StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        }
    }

    /** Retries failed deliveries, and those that a crash has interrupted. */
    @Scheduled(fixedDelayString = "2s")
    void resubmit() {
        failed.resubmit(ResubmissionOptions.defaults().withBatchSize(Integer.MAX_VALUE));
    }
}
