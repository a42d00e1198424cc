package io.assent.coordinator.capacity;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties of the detection of resource shortages.
 *
 * @param checkHeap Whether to reject new transactions while live data exceeds 85% of the heap, and further branches,
 *     requests and connections as it approaches 95%. The check runs full garbage collections near these limits. Disable it if the coordinator shares its JVM, as it does in a test.
 */
@ConfigurationProperties("assent.capacity")
public record CapacityProperties(@DefaultValue("true") boolean checkHeap) {}
