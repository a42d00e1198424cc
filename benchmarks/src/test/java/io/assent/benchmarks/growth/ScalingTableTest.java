package io.assent.benchmarks.growth;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.benchmarks.report.Report;
import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

/** Tests the report table that shows how time and memory grow when the load is ten times as high. */
class ScalingTableTest {

    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final Report report = new Report(
            new PrintStream(output, true, StandardCharsets.UTF_8),
            new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));

    @Test
    void missesTheTargetWhenTenTimesTheLoadCostsMoreThanElevenTimesAsMuch() {
        ScalingTable growth = new ScalingTable(report);
        growth.time("callers", "a transaction, ms", 2, 20);
        growth.time("branches", "a transaction, ms", 2, 23);
        growth.addToReport();
        report.printTargets();

        assertThat(output.toString(StandardCharsets.UTF_8))
                .contains("| callers | a transaction, ms | 2.00 | 20.0 | 10.0 x |")
                .contains("ten times the callers: a transaction, ms | At most 11 x | 10.0 x | Yes |")
                .contains("ten times the branches: a transaction, ms | At most 11 x | 11.5 x | **No** |");
    }

    @Test
    void roundsMemoryBelowOneMegabyteUpToOneMegabyte() {
        ScalingTable growth = new ScalingTable(report);
        growth.memory("callers", "heap", -40_000, 8_000_000);
        growth.addToReport();

        assertThat(output.toString(StandardCharsets.UTF_8)).contains("| callers | heap, MB | 1.00 | 8.00 | 8.00 x |");
    }
}
