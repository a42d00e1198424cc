/** Samples the transaction meters and serves the cluster's recent throughput and latency for the console's charts. */
@NullMarked
package io.assent.coordinator.activity;

import org.jspecify.annotations.NullMarked;
