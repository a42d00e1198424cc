/** Internal: the selection of a dialect, and the contracts that the built-in dialects implement. */
@NullMarked
package io.assent.participant.internal.jdbc.dialect;

import org.jspecify.annotations.NullMarked;
