package io.assent.coordinator.rest;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * When a node takes no new transactions.
 *
 * @param requests Up to so many HTTP requests in progress, a node admits every begin; beyond, it answers 429 while it is
 *     short of processor time or heap. A batch is one request.
 */
@ConfigurationProperties("assent.admission")
public record AdmissionProperties(@DefaultValue("512") int requests) {

    public AdmissionProperties {
        if (requests < 1 || requests > 100_000) {
            throw new IllegalArgumentException("assent.admission.requests must be 1 to 100,000.");
        }
    }
}
