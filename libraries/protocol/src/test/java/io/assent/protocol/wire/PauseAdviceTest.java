package io.assent.protocol.wire;

import static java.time.Duration.ofMillis;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the advice for a pause that has not lasted. */
class PauseAdviceTest {

    @ParameterizedTest
    @CsvSource({
        "1000, 10, 200, Try again",
        "1000, 10, 1500, Raise the limit",
        "1000, 600, 600, Raise the limit",
        "1000, 10, 6000, only open snapshots",
        "5000, 10, 5000, only open snapshots",
        "5000, 3000, 3000, Try again"
    })
    void suggestsOnlyWhatCanWork(long limit, long begin, long reads, String advice) {
        assertThat(PauseAdvice.forBrokenPause(ofMillis(limit), ofMillis(5000), ofMillis(begin), ofMillis(reads)))
                .contains("the reads took " + reads + " ms", advice);
    }
}
