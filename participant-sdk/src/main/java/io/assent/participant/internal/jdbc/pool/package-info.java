/** Internal: the SDK's pool of XA sessions, and the settings that it takes from the application's pool. */
@NullMarked
package io.assent.participant.internal.jdbc.pool;

import org.jspecify.annotations.NullMarked;
