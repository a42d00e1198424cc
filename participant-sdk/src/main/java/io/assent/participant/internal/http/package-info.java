/** Internal: HTTP clients, the participant endpoint, and the propagation of transactions in headers. */
@NullMarked
package io.assent.participant.internal.http;

import org.jspecify.annotations.NullMarked;
