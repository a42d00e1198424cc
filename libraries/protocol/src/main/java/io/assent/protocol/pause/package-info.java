/**
 * The commit pause (section 9 of the rules), during which a reader sees each transaction at all participants or at
 * none. {@link PauseScope} selects the affected transactions, {@link PauseQueue} runs the pauses of one leader, and
 * {@link PauseId} combines those of all groups.
 */
@NullMarked
package io.assent.protocol.pause;

import org.jspecify.annotations.NullMarked;
