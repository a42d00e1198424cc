package io.assent.coordinator.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.assent.coordinator.node.StartupRefusedException;
import org.junit.jupiter.api.Test;

/** Tests the minimum heap and the defaults that depend on the heap. */
class HeapSettingsTest {

    private static HeapSettings of(long megabytes) {
        return new HeapSettings(megabytes << 20);
    }

    @Test
    void refusesASmallHeapWithTheCauseAndTheRemedy() {
        assertThatExceptionOfType(StartupRefusedException.class)
                .isThrownBy(of(96)::requireMinimum)
                .withMessageContainingAll("96 MB", "at least 128 MB")
                .satisfies(refusal -> assertThat(refusal.action()).contains("-Xmx512m"));
    }

    @Test
    void acceptsTheMinimumAsTheParallelCollectorReportsIt() {
        assertThatCode(of(114)::requireMinimum).doesNotThrowAnyException();
    }

    @Test
    void reducesTheBuffersOnlyBelowTheRecommendedHeap() {
        assertThat(of(512).defaults()).isEmpty();
        assertThat(of(128).defaults())
                .containsEntry("assent.raft.segment.size", "2048KB")
                .containsEntry("assent.raft.store.buffer-size", "8192KB");
    }
}
