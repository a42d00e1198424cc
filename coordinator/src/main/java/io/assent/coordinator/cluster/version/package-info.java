/** Raises the cluster version once every node supports it. */
@NullMarked
package io.assent.coordinator.cluster.version;

import org.jspecify.annotations.NullMarked;
