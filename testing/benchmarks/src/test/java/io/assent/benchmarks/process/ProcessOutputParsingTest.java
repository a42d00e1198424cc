package io.assent.benchmarks.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

/** Tests the parsers for the output of other programs. */
class ProcessOutputParsingTest {

    @Test
    void parsesACpuListWithSingleCoresAndRanges() {
        assertThat(Pinning.parseList("0-2,5")).containsExactly(0, 1, 2, 5);
        assertThat(Pinning.parseList("7")).containsExactly(7);
    }

    @Test
    void readsAFieldOfAProcessStatusAndFailsIfItIsMissing() {
        assertThat(Footprint.field("Name:\tjava\nThreads:\t41\n", "Threads")).isEqualTo(41);
        assertThatThrownBy(() -> Footprint.field("Name:\tjava\n", "Threads")).hasMessageContaining("Threads");
    }

    @Test
    void readsThePortsAndTheShortestRoundTripOfEachSocket() {
        String output = """
                Recv-Q Send-Q Local Address:Port Peer Address:Port Process
                0      0      127.0.0.1:5000  127.0.0.1:52370 reno rtt:0.5/0.012 minrtt:0.024 snd_wnd:63488
                0      12 [::ffff:127.0.0.1]:54290 [::ffff:127.0.0.2]:9091  reno rtt:2.203/0.332 minrtt:2.133
                """;

        assertThat(TcpSocket.parse(output))
                .containsExactly(new TcpSocket(5000, 52370, 0.024), new TcpSocket(54290, 9091, 2.133));
    }

    @Test
    void countsExchangesInBothDirectionsExceptThoseOfTheActuator() {
        HttpExchanges exchanges = HttpExchanges.parse("""
                http_server_requests_seconds_count{status="200",uri="/v1/transactions/{id}/commit"} 90
                http_server_requests_seconds_count{status="404",uri="UNKNOWN"} 30
                http_server_requests_seconds_sum{status="404",uri="UNKNOWN"} 1.5
                http_server_requests_seconds_count{status="200",uri="/actuator/prometheus"} 7
                assent_delivery_requests_seconds_count{participant="bank-a",result="ok"} 25
                assent_delivery_requests_seconds_count{participant="bank-b",result="ok"} 35
                """);

        assertThat(exchanges.perTransactionSince(new HttpExchanges(20, 10), 100))
                .isEqualTo(new HttpExchanges(1, 0.5));
    }

    @Test
    void cpuTimeOfAProcessIncludesItsExitedChildren() {
        String stat = "4711 (a (b) c) S 1 4711 4711 0 -1 4194560 900 80000 0 3 120 30 4000 500 20 0 1 0 1234 5 6 7";

        assertThat(ProcessTree.ticks(stat)).isEqualTo(4650);
    }
}
