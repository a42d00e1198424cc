/** The leader's state machine for two-phase commit with presumed abort over a replicated log. */
@NullMarked
package io.assent.protocol.twophase;

import org.jspecify.annotations.NullMarked;
