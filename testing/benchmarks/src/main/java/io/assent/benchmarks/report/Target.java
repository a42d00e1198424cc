package io.assent.benchmarks.report;

/** Limits that the current code meets, so that a miss indicates a regression. Each stage prints its own after its results. */
public enum Target {
    REST_THROUGHPUT_OF_16("peers", "Plain REST throughput relative to Narayana, 16 callers"),
    LATENCY_OF_1("peers", "Median latency of one caller through the SDK, relative to plain REST"),
    THROUGHPUT_OF_64("peers", "SDK throughput relative to Narayana, 64 callers"),
    THROUGHPUT_OF_256("peers", "SDK throughput relative to Narayana, 256 callers"),
    KEYED_SAGA_THROUGHPUT(
            "trips", "Throughput of sagas that finish by themselves relative to those without a key, 16 callers"),
    GOODPUT("overload", "Goodput with plain REST at twice the best rate"),
    REJECTION("overload", "p99 latency of a rejection at twice the best rate"),
    FAILOVER("failover", "Median time without commits after `kill -9` of the leader"),
    HOST_LOSS("failover", "Median time by which the slowest language trails plain REST after the loss of a host"),
    STARTUP("startup", "Time from start to ready");

    private final String stage;
    private final String title;

    Target(String stage, String title) {
        this.stage = stage;
        this.title = title;
    }

    String stage() {
        return stage;
    }

    String title() {
        return title;
    }

    Limit limit() {
        return switch (this) {
            case REST_THROUGHPUT_OF_16 -> Limit.atLeast(0.6, " x");
            case LATENCY_OF_1 -> Limit.atMost(1.3, " x");
            case THROUGHPUT_OF_64 -> Limit.atLeast(2.5, " x");
            case THROUGHPUT_OF_256 -> Limit.atLeast(4, " x");
            case KEYED_SAGA_THROUGHPUT -> Limit.atLeast(0.8, " x");
            case GOODPUT -> Limit.atLeast(55, "%");
            case REJECTION -> Limit.atMost(500, " ms");
            case FAILOVER, HOST_LOSS -> Limit.atMost(1, " s");
            case STARTUP -> Limit.atMost(10, " s");
        };
    }
}
