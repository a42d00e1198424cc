/** The leader's state machine for three-phase commit, with the decision stored in the replicated log. */
@NullMarked
package io.assent.protocol.threephase;

import org.jspecify.annotations.NullMarked;
