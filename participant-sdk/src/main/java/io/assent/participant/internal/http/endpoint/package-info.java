/** Internal: the authentication of requests to the SDK's endpoints. */
@NullMarked
package io.assent.participant.internal.http.endpoint;

import org.jspecify.annotations.NullMarked;
