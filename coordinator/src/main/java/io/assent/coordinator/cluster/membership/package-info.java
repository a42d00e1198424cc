/** Joins a node to its groups as a new replica, and handles requests to transfer leadership. */
@NullMarked
package io.assent.coordinator.cluster.membership;

import org.jspecify.annotations.NullMarked;
