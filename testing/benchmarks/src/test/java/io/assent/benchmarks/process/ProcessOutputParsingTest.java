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
    void cpuTimeOfAProcessIncludesItsExitedChildren() {
        String stat = "4711 (a (b) c) S 1 4711 4711 0 -1 4194560 900 80000 0 3 120 30 4000 500 20 0 1 0 1234 5 6 7";

        assertThat(ProcessTree.ticks(stat)).isEqualTo(4650);
    }
}
