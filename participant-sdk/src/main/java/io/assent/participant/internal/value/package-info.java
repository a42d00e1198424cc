/** Internal: stores the arguments, results and caller's context of actions and saga steps. */
@NullMarked
package io.assent.participant.internal.value;

import org.jspecify.annotations.NullMarked;
