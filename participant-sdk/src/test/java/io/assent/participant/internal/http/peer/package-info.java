/** Tests of the clients that send votes to acceptors and inquiries to other participants. */
@NullMarked
package io.assent.participant.internal.http.peer;

import org.jspecify.annotations.NullMarked;
