package io.assent.benchmarks.stage;

/** The business transaction that the callers repeat. */
public enum Operation {
    /** Three statements in each of two banks. */
    TRANSFERS("Transfers", "transfer"),
    /** TPC-C's New-Order, divided between two services. */
    ORDERS("Orders", "order");

    private final String title;
    private final String singular;

    Operation(String title, String singular) {
        this.title = title;
        this.singular = singular;
    }

    /** Returns the plural, with a capital letter. */
    String title() {
        return title;
    }

    String singular() {
        return singular;
    }

    String plural() {
        return singular + "s";
    }
}
