package io.assent.system;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;

/**
 * Selects the variants that an exhaustive test covers, such as its crash points: a fixed sample in CI and under
 * {@code .ci/test}, and all of them in the full tier.
 */
public final class Sample {

    private Sample() {}

    /** Returns whether this run covers every variant. The Maven profile {@code full} sets the property. */
    public static boolean isExhaustive() {
        return Boolean.getBoolean("assent.test.exhaustive");
    }

    /** Returns all variants in an exhaustive run, and otherwise the sample, which must be a part of them. */
    public static <T> List<T> of(List<T> all, List<T> sample) {
        assertThat(all).as("the variants from which the sample is taken").containsAll(sample);
        return isExhaustive() ? all : sample;
    }
}
