/** Delivers messages to participants in batches over HTTP, with one queue per endpoint, and reports the replies. */
@NullMarked
package io.assent.coordinator.delivery;

import org.jspecify.annotations.NullMarked;
