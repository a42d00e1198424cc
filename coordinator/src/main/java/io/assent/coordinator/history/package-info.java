/** Serves transaction timelines, and stores finished transactions beyond their lifetime in the leader's memory. */
@NullMarked
package io.assent.coordinator.history;

import org.jspecify.annotations.NullMarked;
