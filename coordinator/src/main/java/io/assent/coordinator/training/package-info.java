/** The cluster, participant and requests of the training run for the JVM's ahead-of-time cache. */
@NullMarked
package io.assent.coordinator.training;

import org.jspecify.annotations.NullMarked;
