/** Tests of the HTTP clients, the participant endpoint and propagation. */
@NullMarked
package io.assent.participant.internal.http;

import org.jspecify.annotations.NullMarked;
