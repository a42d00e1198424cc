/** Process-level support for a node: startup failures, termination, directory locks and durable file writes. */
@NullMarked
package io.assent.coordinator.node;

import org.jspecify.annotations.NullMarked;
