/** Tests of the clients that send votes to acceptors and inquiries to other participants. */
@NullMarked
package io.assent.participant.internal.xa.http;

import org.jspecify.annotations.NullMarked;
