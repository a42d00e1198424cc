/** Scalability measurements: tenfold inputs, restarts, slow participants and overload. */
@NullMarked
package io.assent.benchmarks.growth;

import org.jspecify.annotations.NullMarked;
