/** Process-level support: startup failures, termination, periodic checks, directory locks and durable file writes. */
@NullMarked
package io.assent.coordinator.node;

import org.jspecify.annotations.NullMarked;
