/** Operations on whole groups (rejoining, leadership transfer and backup), and the endpoint for signing keys. */
@org.jspecify.annotations.NullMarked
package io.assent.coordinator.membership;
