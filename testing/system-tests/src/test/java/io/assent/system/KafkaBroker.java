package io.assent.system;

import io.assent.launcher.Polling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;

/** A Kafka broker in this JVM, on a free loopback port, with the topic {@value #TOPIC}. */
public final class KafkaBroker implements AutoCloseable {

    public static final String TOPIC = "orders";

    private final EmbeddedKafkaKraftBroker broker = new EmbeddedKafkaKraftBroker(1, 1, TOPIC);

    /** Starts the broker. */
    public KafkaBroker() {
        broker.adminTimeout((int) Timeouts.CONDITION.toSeconds());
        broker.afterPropertiesSet();
    }

    /** Returns the command-line argument that points a service to the broker. */
    public String argument() {
        return "--spring.kafka.bootstrap-servers=" + broker.getBrokersAsString();
    }

    /** Appends a message to the topic. */
    public void send(String value) {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker.getBrokersAsString());
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(TOPIC, value)).get();
        } catch (InterruptedException | ExecutionException e) {
            throw new IllegalStateException("Failed to send a message", e);
        }
    }

    /** Returns the values of all messages in the topic. */
    public List<String> messages() {
        List<TopicPartition> partition = List.of(new TopicPartition(TOPIC, 0));
        Map<String, Object> settings = Map.of("bootstrap.servers", broker.getBrokersAsString());
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(partition);
            consumer.seekToBeginning(partition);
            long end = consumer.endOffsets(partition).get(partition.getFirst());
            List<String> values = new ArrayList<>();
            Polling.until("all messages have been read", Timeouts.CONDITION, () -> {
                consumer.poll(Duration.ofMillis(200)).forEach(message -> values.add(message.value()));
                return values.size() >= end;
            });
            return values;
        }
    }

    @Override
    public void close() {
        broker.destroy();
    }
}
