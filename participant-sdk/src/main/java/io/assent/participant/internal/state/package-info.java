/** Internal: what this service knows about a transaction, and the headers in which it tells others. */
@NullMarked
package io.assent.participant.internal.state;

import org.jspecify.annotations.NullMarked;
