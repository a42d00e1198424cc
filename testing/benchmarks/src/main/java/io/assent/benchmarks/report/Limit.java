package io.assent.benchmarks.report;

import java.math.BigDecimal;

/**
 * A target value for a measurement.
 *
 * @param value the inclusive bound
 * @param most true for an upper bound, false for a lower bound
 * @param unit the suffix of the number, including any leading space
 */
public record Limit(double value, boolean most, String unit) {

    /** Returns an upper bound. */
    public static Limit atMost(double value, String unit) {
        return new Limit(value, true, unit);
    }

    /** Returns a lower bound. */
    public static Limit atLeast(double value, String unit) {
        return new Limit(value, false, unit);
    }

    /** Returns whether the value is within the bound. NaN never is, and neither is a ratio to zero. */
    boolean isMetBy(double figure) {
        return Double.isFinite(figure) && (most ? figure <= value : figure >= value);
    }

    String format(double figure) {
        return Table.number(figure) + unit;
    }

    @Override
    public String toString() {
        return (most ? "At most " : "At least ")
                + BigDecimal.valueOf(value).stripTrailingZeros().toPlainString()
                + unit;
    }
}
