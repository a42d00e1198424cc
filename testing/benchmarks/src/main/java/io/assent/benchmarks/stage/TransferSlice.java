package io.assent.benchmarks.stage;

import io.assent.benchmarks.bank.JtaTransfers;
import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.process.HttpExchanges;
import java.util.Map;

/**
 * The cost of transfers in one measurement window.
 *
 * @param rate transfers per second
 * @param median the median duration in milliseconds
 * @param coordinators the coordinators' CPU microseconds per transfer
 * @param services the CPU microseconds per transfer of the banks or the JTA process
 * @param databases the database servers' CPU microseconds per transfer
 * @param switches the context switches per transfer on the whole machine, including the load generator's
 * @param compilers the number of cores that the JIT compilers of all servers and banks used
 * @param relay the number of cores that the network's relay used
 * @param exchanges the HTTP exchanges with Assent's coordinators per transfer
 */
record TransferSlice(
        double rate,
        double median,
        double coordinators,
        double services,
        double databases,
        double switches,
        double compilers,
        double relay,
        HttpExchanges exchanges) {

    /** The names of the probe counters. */
    static final String COORDINATORS = "coordinators";

    static final String SERVICES = "services";
    static final String DATABASES = "databases";
    static final String SWITCHES = "switches";
    static final String COMPILERS = "compilers";
    static final String RELAY = "relay";

    static TransferSlice of(Measured measured, HttpExchanges exchanges) {
        return new TransferSlice(
                measured.rate(),
                measured.tally().latency().p50(),
                measured.perTransaction(COORDINATORS),
                measured.perTransaction(SERVICES),
                measured.perTransaction(DATABASES),
                measured.perTransaction(SWITCHES),
                measured.change(COMPILERS) / 1e6 / measured.seconds(),
                measured.change(RELAY) / 1e6 / measured.seconds(),
                exchanges);
    }

    static TransferSlice of(
            JtaTransfers.RunResult done, double seconds, Map<String, Double> before, Map<String, Double> after) {
        double count = Math.max(1, done.committed());
        return new TransferSlice(
                done.committed() / seconds,
                done.median(),
                0,
                change(SERVICES, before, after) / count,
                change(DATABASES, before, after) / count,
                change(SWITCHES, before, after) / count,
                0,
                0,
                HttpExchanges.NONE);
    }

    private static double change(String name, Map<String, Double> before, Map<String, Double> after) {
        return after.getOrDefault(name, 0.0) - before.getOrDefault(name, 0.0);
    }

    /** Returns the CPU microseconds per transfer of all processes except the generator. */
    double cost() {
        return coordinators + services + databases;
    }
}
