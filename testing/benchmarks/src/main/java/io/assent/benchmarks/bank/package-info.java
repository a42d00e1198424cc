/** Runs the sample bank and its databases as a workload. */
@NullMarked
package io.assent.benchmarks.bank;

import org.jspecify.annotations.NullMarked;
