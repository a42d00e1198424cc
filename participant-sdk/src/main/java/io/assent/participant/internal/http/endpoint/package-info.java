/** Internal: the participant endpoint and the authentication of its callers. */
@NullMarked
package io.assent.participant.internal.http.endpoint;

import org.jspecify.annotations.NullMarked;
