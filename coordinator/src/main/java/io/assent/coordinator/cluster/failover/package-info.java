/** Finds out in advance whether each group could elect a successor to its leader. The result is only reported. */
@NullMarked
package io.assent.coordinator.cluster.failover;

import org.jspecify.annotations.NullMarked;
