/** The benchmark scenarios and their fixtures. */
@NullMarked
package io.assent.benchmarks.stage;

import org.jspecify.annotations.NullMarked;
