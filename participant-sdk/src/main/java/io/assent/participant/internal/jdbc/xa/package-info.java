/** Internal: branches as XA transactions, and the observation of their waits. */
@NullMarked
package io.assent.participant.internal.jdbc.xa;

import org.jspecify.annotations.NullMarked;
