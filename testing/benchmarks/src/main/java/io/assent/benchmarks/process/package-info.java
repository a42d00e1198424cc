/** Starts, pins, inspects and stops the processes of a benchmark. */
@NullMarked
package io.assent.benchmarks.process;

import org.jspecify.annotations.NullMarked;
