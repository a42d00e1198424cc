/** Measures what adding nodes, adding groups and removing nodes cost a cluster that is under load. */
@NullMarked
package io.assent.benchmarks.scaling;

import org.jspecify.annotations.NullMarked;
