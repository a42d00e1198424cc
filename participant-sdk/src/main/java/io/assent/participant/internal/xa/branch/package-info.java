/** Internal: the life cycle and recovery of branches. */
@NullMarked
package io.assent.participant.internal.xa.branch;

import org.jspecify.annotations.NullMarked;
