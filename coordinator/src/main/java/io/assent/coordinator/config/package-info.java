/** The defaults of a node's properties, the checks of its configuration, and its network and logging settings. */
@NullMarked
package io.assent.coordinator.config;

import org.jspecify.annotations.NullMarked;
