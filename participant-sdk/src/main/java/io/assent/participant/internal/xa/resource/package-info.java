/** Internal: branches as XA transactions, and the observation of their waits. */
@NullMarked
package io.assent.participant.internal.xa.resource;

import org.jspecify.annotations.NullMarked;
