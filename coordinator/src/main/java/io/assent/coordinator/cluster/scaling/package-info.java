/**
 * Adds, drains and removes nodes, and changes the replicas, groups and slots of a running cluster. The decisions are in
 * {@code io.assent.protocol.cluster}; this package stores the catalog, distributes it, and executes its steps.
 */
@NullMarked
package io.assent.coordinator.cluster.scaling;

import org.jspecify.annotations.NullMarked;
