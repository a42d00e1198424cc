package io.assent.benchmarks.micro;

import io.assent.protocol.TransactionId;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/** Measures issuing, formatting and parsing a transaction ID. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class TransactionIdBenchmark {

    private final TransactionId issued = Transfers.id(7);
    private final String text = issued.toString();
    private final byte[] bytes = issued.toByteArray();
    private long sequence;

    @Benchmark
    public TransactionId issue() {
        sequence = sequence + 1 & 0xffff_ffffL;
        return Transfers.id(sequence);
    }

    @Benchmark
    public TransactionId parse() {
        return TransactionId.parse(text);
    }

    /** Formats a new ID each time, because an ID caches its text. */
    @Benchmark
    public String write() {
        return TransactionId.ofBytes(bytes).toString();
    }

    @Benchmark
    public boolean checkCode() {
        return issued.isGenuine(Transfers.KEY);
    }
}
