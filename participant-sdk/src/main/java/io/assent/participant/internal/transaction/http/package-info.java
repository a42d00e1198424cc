/** Internal: adapts servlet requests to the called side of a transaction. */
@NullMarked
package io.assent.participant.internal.transaction.http;

import org.jspecify.annotations.NullMarked;
