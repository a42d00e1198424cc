package io.assent.benchmarks.stage;

import io.assent.benchmarks.load.Measured;
import io.assent.benchmarks.process.HttpExchanges;

/**
 * The cost of transfers in one measurement window.
 *
 * @param rate transfers per second
 * @param median the median duration in milliseconds
 * @param coordinators the coordinators' CPU microseconds per transfer
 * @param services the CPU microseconds per transfer of the banks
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

    /** Returns the CPU microseconds per transfer of all processes except the generator. */
    double cost() {
        return coordinators + services + databases;
    }
}
