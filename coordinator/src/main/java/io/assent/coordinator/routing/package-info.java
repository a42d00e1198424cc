/** The placement of groups and slots on nodes, and the routing of each request to a node that can serve it. */
@NullMarked
package io.assent.coordinator.routing;

import org.jspecify.annotations.NullMarked;
