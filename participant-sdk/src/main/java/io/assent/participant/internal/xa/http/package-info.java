/** Internal: the participant endpoint, and the clients for acceptors and for other participants. */
@NullMarked
package io.assent.participant.internal.xa.http;

import org.jspecify.annotations.NullMarked;
