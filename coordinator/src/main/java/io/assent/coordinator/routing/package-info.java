/**
 * The placement of groups and slots on nodes, the routing of each request to a node that can serve it, and the clients
 * for other nodes.
 */
@NullMarked
package io.assent.coordinator.routing;

import org.jspecify.annotations.NullMarked;
