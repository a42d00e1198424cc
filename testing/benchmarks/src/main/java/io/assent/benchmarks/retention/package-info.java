/** Measures a coordinator that retains a day's outcomes and idempotency keys. */
@NullMarked
package io.assent.benchmarks.retention;

import org.jspecify.annotations.NullMarked;
