/** Scalability measurements: tenfold inputs, restarts and slow participants. */
@NullMarked
package io.assent.benchmarks.growth;

import org.jspecify.annotations.NullMarked;
