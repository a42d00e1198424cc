/** Tests of the connections that the application's data sources return. */
@NullMarked
package io.assent.participant.internal.xa.connection;

import org.jspecify.annotations.NullMarked;
