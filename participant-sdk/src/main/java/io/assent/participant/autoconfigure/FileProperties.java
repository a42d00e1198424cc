package io.assent.participant.autoconfigure;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Configuration properties for transactional files.
 *
 * @param root Directory that holds the files which TransactionalFiles changes. All instances of the service must share
 *     it. Setting it enables the feature.
 * @param lockTimeout Time to wait for a file that another transaction is changing.
 * @param maxSize Maximum size of a file that is written or updated.
 */
@ConfigurationProperties("assent.files")
public record FileProperties(
        String root,
        @DefaultValue("2s") Duration lockTimeout,
        @DefaultValue("100MB") DataSize maxSize) {

    public FileProperties {
        if (root.isBlank()) {
            throw new IllegalArgumentException("assent.files.root is empty. Set it to a directory, or remove it.");
        }
        if (lockTimeout.isNegative() || lockTimeout.compareTo(Duration.ofHours(1)) > 0) {
            throw new IllegalArgumentException(
                    "assent.files.lock-timeout must be between 0s and 1h, but is " + lockTimeout);
        }
        if (maxSize.toBytes() < 1) {
            throw new IllegalArgumentException("assent.files.max-size must be positive, but is " + maxSize);
        }
    }
}
