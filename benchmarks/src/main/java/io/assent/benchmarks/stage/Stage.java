package io.assent.benchmarks.stage;

import io.assent.benchmarks.report.Report;
import java.io.IOException;

/** A benchmark scenario that runs on the shared cluster. */
public interface Stage {

    /** Runs the measurements and adds them to the report. */
    void run(BenchmarkFixture fixture, Report report) throws IOException;
}
