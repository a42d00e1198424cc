/** Internal: the interception of the application's data sources, and the connections that they return. */
@NullMarked
package io.assent.participant.internal.xa.connection;

import org.jspecify.annotations.NullMarked;
