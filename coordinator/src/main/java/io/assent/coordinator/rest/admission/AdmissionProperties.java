package io.assent.coordinator.rest.admission;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Properties that control when an overloaded node rejects new transactions.
 *
 * @param requests Number of concurrent HTTP requests above which a node rejects begin requests with status 429, while
 *     it is short of CPU time and has started to process at least a quarter of this number. A batch counts as one
 *     request, and a rejected begin request counts for about another second. The heap limits the requests regardless of
 *     this number.
 */
@ConfigurationProperties("assent.admission")
public record AdmissionProperties(@DefaultValue("512") int requests) {

    public AdmissionProperties {
        if (requests < 1 || requests > 100_000) {
            throw new IllegalArgumentException(
                    "assent.admission.requests must be between 1 and 100,000, but is " + requests);
        }
    }
}
