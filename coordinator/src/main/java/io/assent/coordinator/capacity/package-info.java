/** Detects shortages of heap and disk space, during which leaders reject new transactions. */
@NullMarked
package io.assent.coordinator.capacity;

import org.jspecify.annotations.NullMarked;
