package io.assent.coordinator.capacity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.when;

import io.assent.coordinator.leader.SteadyClock;
import io.assent.coordinator.routing.ClusterLayout;
import io.assent.coordinator.routing.NodeClient;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Tests that the node with the wrong clock reports it, and the others do not. */
@ExtendWith(OutputCaptureExtension.class)
class ClockSkewTest {

    @ParameterizedTest
    @CsvSource({"0, 0, 0, 0", "0, 2, 0, 0", "0, -2, -2, 2", "2, 0, 0, 2", "-2, 0, 0, -2"})
    void skewIsTheDistanceFromTheMedianHostInDays(int own, int second, int third, int expected, CapturedOutput output) {
        ClusterLayout layout = mock(ClusterLayout.class);
        when(layout.others(List.of())).thenReturn(List.of("n2", "n3", "dead"));
        NodeClient client = mock(NodeClient.class);
        when(client.systemTime("n2")).thenReturn(CompletableFuture.completedFuture(Optional.of(inDays(second))));
        when(client.systemTime("n3")).thenReturn(CompletableFuture.completedFuture(Optional.of(inDays(third))));
        when(client.systemTime("dead")).thenReturn(CompletableFuture.completedFuture(Optional.empty()));
        SteadyClock clock = mock(SteadyClock.class);
        when(clock.millis()).thenReturn(inDays(own).toEpochMilli());
        MeterRegistry meters = new SimpleMeterRegistry();

        new ClockSkew(layout, client, clock, meters).measure();

        assertThat(Math.round(meters.get("assent.clock.skew").gauge().value() / 86_400))
                .isEqualTo(expected);
        if (expected != 0) {
            assertThat(output).contains("This node's clock differs");
        }
    }

    private static Instant inDays(int days) {
        return Instant.now().plus(Duration.ofDays(days));
    }
}
