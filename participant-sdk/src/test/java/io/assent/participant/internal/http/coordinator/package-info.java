/** Tests of the client of the coordinators' REST API, with its retries, batching and node discovery. */
@NullMarked
package io.assent.participant.internal.http.coordinator;

import org.jspecify.annotations.NullMarked;
