/** Tests of the propagation of transactions in the headers of incoming and outgoing calls. */
@NullMarked
package io.assent.participant.internal.propagation;

import org.jspecify.annotations.NullMarked;
