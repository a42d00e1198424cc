/** Shows operators the contradictions that a node has met, including one that has stopped it. */
@NullMarked
package io.assent.coordinator.cluster.contradiction;

import org.jspecify.annotations.NullMarked;
