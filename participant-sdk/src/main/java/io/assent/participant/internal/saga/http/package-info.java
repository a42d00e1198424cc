/** Internal: receives the saga of an incoming request, and the callbacks of coordinators. */
@NullMarked
package io.assent.participant.internal.saga.http;

import org.jspecify.annotations.NullMarked;
