package io.assent.benchmarks.micro;

import io.assent.protocol.state.LogRecord;
import io.assent.protocol.state.LogRecordCodec;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** Measures encoding a batch of log records on the leader and decoding it on a replica. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class LogRecordCodecBenchmark {

    /** The number of records in a batch, at most 128. */
    @Param({"1", "12", "128"})
    public int records;

    private List<LogRecord> batch = List.of();
    private byte[] bytes = {};

    @Setup(Level.Trial)
    public void prepare() {
        batch = Transfers.batch(records);
        bytes = LogRecordCodec.encode(batch);
    }

    @Benchmark
    public byte[] encode() {
        return LogRecordCodec.encode(batch);
    }

    @Benchmark
    public List<LogRecord> decode() {
        return LogRecordCodec.decode(bytes);
    }
}
