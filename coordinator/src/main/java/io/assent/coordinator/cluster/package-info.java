/**
 * The routes for the cluster as a whole: its status, its signing keys, and requests to change it. The subpackages
 * execute the changes.
 */
@NullMarked
package io.assent.coordinator.cluster;

import org.jspecify.annotations.NullMarked;
