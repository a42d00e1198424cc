/** Internal: adds transactions and sagas to outgoing calls, and accounts for their results. */
@NullMarked
package io.assent.participant.internal.propagation;

import org.jspecify.annotations.NullMarked;
