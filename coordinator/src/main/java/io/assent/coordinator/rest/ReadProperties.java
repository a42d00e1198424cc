package io.assent.coordinator.rest;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties for reading transactions.
 *
 * @param bounded Maximum staleness of the response to a read with consistency=bounded.
 */
@ConfigurationProperties("assent.reads")
public record ReadProperties(@DefaultValue("2s") Duration bounded) {

    public ReadProperties {
        if (!bounded.isPositive()) {
            throw new IllegalArgumentException("assent.reads.bounded must be positive");
        }
    }
}
