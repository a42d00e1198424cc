/** Searches transactions across the cluster, streams their events, and diagnoses those that need attention. */
@NullMarked
package io.assent.coordinator.search;

import org.jspecify.annotations.NullMarked;
