package io.assent.coordinator.operations;

import io.assent.coordinator.leader.Log;
import io.assent.coordinator.leader.Logs;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.health.contributor.CompositeHealthContributor;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthContributor;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/**
 * Defines the health indicators of this node.
 *
 * <p>A node that has lost its leader or quorum remains ready, because it can still forward requests and report known
 * outcomes. That condition is reported by {@code /actuator/health/cluster} instead.
 */
@Configuration(proxyBeanMethods = false)
class HealthConfiguration {

    /**
     * Reports UP once every hosted group has had a leader and caught up with its log since startup, and needs no lost
     * acceptor of this node.
     */
    @Bean
    HealthIndicator replay(Logs logs) {
        return () -> {
            if (logs.isReady()) {
                return Health.up().build();
            }
            if (logs.awaitsAdmission()) {
                return Health.outOfService().withDetail("joining", true).build();
            }
            List<Integer> behind = logs.established().stream()
                    .filter(log -> !log.status().caughtUp())
                    .map((Log log) -> log.state().group())
                    .toList();
            return behind.isEmpty()
                    ? Health.outOfService()
                            .withDetail("replacingAcceptor", true)
                            .build()
                    : Health.outOfService().withDetail("replaying", behind).build();
        };
    }

    @Bean
    CompositeHealthContributor groups(Logs logs) {
        return new CompositeHealthContributor() {
            @Override
            public @Nullable HealthContributor getContributor(String name) {
                return ofHostedGroups(logs).getContributor(name);
            }

            @Override
            public Stream<Entry> stream() {
                return ofHostedGroups(logs).stream();
            }
        };
    }

    private static CompositeHealthContributor ofHostedGroups(Logs logs) {
        SortedMap<String, HealthIndicator> byNumber = new TreeMap<>();
        logs.established().forEach(log -> byNumber.put("group-" + log.state().group(), () -> of(log)));
        return CompositeHealthContributor.fromMap(byNumber);
    }

    /** Reports a group as UP if it commits, and this node has disk space and can write snapshots. */
    private static Health of(Log log) {
        Log.Status status = log.status();
        Log.Leadership leadership = status.leadership();
        String leader = leadership.leader();
        boolean commits = log.canCommit();
        Health.Builder health = commits && status.accepting() ? Health.up() : Health.down();
        log.snapshotFailure().ifPresent(failure -> health.down().withDetail("snapshotFailure", failure));
        return health.withDetail("leader", leader == null ? "(none)" : leader)
                .withDetail("leads", leadership.ready())
                .withDetail("commits", commits)
                .withDetail("term", leadership.term())
                .withDetail("appliedIndex", log.appliedIndex())
                .withDetail("openTransactions", log.state().open().size())
                .withDetail("diskHasRoom", status.accepting())
                .build();
    }
}
