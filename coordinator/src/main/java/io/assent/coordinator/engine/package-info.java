/** Assembles the logs, acceptors and event loops of the hosted groups, and starts and stops them in order. */
@NullMarked
package io.assent.coordinator.engine;

import org.jspecify.annotations.NullMarked;
