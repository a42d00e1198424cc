/** Internal: the life cycle and recovery of branches. */
@NullMarked
package io.assent.participant.internal.branch;

import org.jspecify.annotations.NullMarked;
