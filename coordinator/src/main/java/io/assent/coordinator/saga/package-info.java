/**
 * Drives sagas at the leader of each group: logs their changes, enforces their deadlines and sends their callbacks.
 * Sagas stay in the group's store, and the heap holds only bounded state about the callbacks in progress.
 */
@NullMarked
package io.assent.coordinator.saga;

import org.jspecify.annotations.NullMarked;
