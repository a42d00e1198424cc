/**
 * Operations on whole groups (rejoining, leadership transfer, backup and restore), the cluster version, and the
 * endpoint for signing keys.
 */
@org.jspecify.annotations.NullMarked
package io.assent.coordinator.membership;
