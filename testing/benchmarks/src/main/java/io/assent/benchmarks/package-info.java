/** The command-line entry point of the load generator. */
@NullMarked
package io.assent.benchmarks;

import org.jspecify.annotations.NullMarked;
