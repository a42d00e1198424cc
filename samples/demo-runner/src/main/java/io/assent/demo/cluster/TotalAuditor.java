package io.assent.demo.cluster;

import io.assent.launcher.Server;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Sums the balances of all banks while transfers run, both in a commit pause and with plain reads, and counts the
 * results. One thread reads, and any thread may look at the counts.
 */
public final class TotalAuditor {

    private final List<Server> banks;
    private final BigDecimal expected;
    private final ClusterClient client;
    private volatile Counts consistent = new Counts(0, 0, 0);
    private volatile Counts plain = new Counts(0, 0, 0);
    private int turn;

    /** The numbers of reads that gave the expected total, another total, and none. */
    public record Counts(int right, int wrong, int failed) {

        private Counts plus(Optional<BigDecimal> total, BigDecimal expected) {
            if (total.isEmpty()) {
                return new Counts(right, wrong, failed + 1);
            }
            return total.get().compareTo(expected) == 0
                    ? new Counts(right + 1, wrong, failed)
                    : new Counts(right, wrong + 1, failed);
        }

        @Override
        public String toString() {
            return right + " right, " + wrong + " wrong, " + failed + " failed";
        }
    }

    /** Creates an auditor that waits for each response for the given time. */
    public TotalAuditor(List<Server> banks, BigDecimal expected, Duration timeout) {
        this.banks = banks;
        this.expected = expected;
        this.client = new ClusterClient(timeout);
    }

    /** Reads the total once in each way. The banks take turns in serving the consistent one. */
    public void read() {
        plain = plain.plus(client.plainTotal(banks), expected);
        consistent = consistent.plus(client.consistentTotal(banks.get(turn++ % banks.size()), banks), expected);
    }

    public Counts consistent() {
        return consistent;
    }

    public Counts plain() {
        return plain;
    }
}
