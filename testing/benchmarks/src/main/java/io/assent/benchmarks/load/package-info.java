/** Workloads, open and closed load loops, and their statistics. */
@NullMarked
package io.assent.benchmarks.load;

import org.jspecify.annotations.NullMarked;
