/**
 * Internal: the assembly of a participant's <i>engine</i>, which votes on branches, completes them and recovers them.
 * Start reading at {@link ParticipantEngine}.
 *
 * <p>The engine consists of this package, its siblings {@code branch}, {@code resource}, {@code store} and {@code http},
 * and the interfaces in {@code internal.resource}. It needs no application context, no transaction manager and no
 * intercepted data source. The Spring integration in {@code spring} and {@code connection} depends on the engine, never
 * the reverse, so the resolver can run the engine alone.
 */
@NullMarked
package io.assent.participant.internal.xa.engine;

import org.jspecify.annotations.NullMarked;
