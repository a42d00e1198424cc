/** Internal: the assembly of a participant's engine. */
@NullMarked
package io.assent.participant.internal.xa.engine;

import org.jspecify.annotations.NullMarked;
