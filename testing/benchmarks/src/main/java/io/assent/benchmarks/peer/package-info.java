/** Workloads that compare the Assent SDK with Narayana REST-AT, using in-process participants. */
@NullMarked
package io.assent.benchmarks.peer;

import org.jspecify.annotations.NullMarked;
