/** For users: sagas, whose steps each commit at once and are compensated if the saga is cancelled. */
@NullMarked
package io.assent.participant.saga;

import org.jspecify.annotations.NullMarked;
