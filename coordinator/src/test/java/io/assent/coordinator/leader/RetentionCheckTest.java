package io.assent.coordinator.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.protocol.SystemTest;
import io.assent.protocol.state.BirthMark;
import io.assent.protocol.state.Horizon;
import io.assent.protocol.state.LogRecord;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that an outcome is retained for the whole period, whatever the clocks of successive leaders show. */
@SystemTest
class RetentionCheckTest {

    private static final Duration RETENTION = LeaderFixture.LIMITS.retention();
    private static final Duration INTERVAL = LeaderFixture.LIMITS.retentionCheckInterval();

    private final LeaderFixture fixture = LeaderFixture.founded();

    private void pass(Duration time) {
        for (long check = 0; check < time.dividedBy(INTERVAL); check++) {
            fixture.advanceTime(INTERVAL);
            fixture.applyAll();
        }
    }

    @ParameterizedTest(name = "the first leader is {0} days ahead")
    @ValueSource(ints = {-2, 0, 2})
    void idleGroupRetainsAnOutcomeForOnePeriodAcrossLeaders(int days) {
        Horizon born = new Horizon(1, 5);
        fixture.applyFromOtherLeader(new LogRecord.Forgotten(
                Horizon.NONE,
                new BirthMark(fixture.now() + Duration.ofDays(days).toMillis(), born)));

        fixture.electNewLeader(2);
        pass(RETENTION.dividedBy(2));
        fixture.electNewLeader(3);
        pass(RETENTION.dividedBy(2).minus(INTERVAL));
        assertThat(fixture.log.state.horizon()).isEqualTo(Horizon.NONE);

        pass(INTERVAL.multipliedBy(2));
        assertThat(fixture.log.state.horizon()).isEqualTo(born);

        pass(INTERVAL.multipliedBy(5));
        assertThat(fixture.log.state.marks())
                .as("marks once nothing is retained")
                .hasSize(1);
    }
}
