/** Internal: the interception of the application's data sources, and the connections that they return. */
@NullMarked
package io.assent.participant.internal.jdbc.connection;

import org.jspecify.annotations.NullMarked;
