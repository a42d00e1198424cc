/** Tests of the HTTP adapter for outgoing calls. */
@NullMarked
package io.assent.participant.internal.propagation.http;

import org.jspecify.annotations.NullMarked;
