/** Internal: propagates sagas over HTTP, and receives the callbacks of their coordinators. */
@NullMarked
package io.assent.participant.internal.saga.http;

import org.jspecify.annotations.NullMarked;
