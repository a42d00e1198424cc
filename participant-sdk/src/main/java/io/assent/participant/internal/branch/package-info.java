/** Internal: the life cycle and recovery of branches, and their integration with Spring transactions. */
@NullMarked
package io.assent.participant.internal.branch;

import org.jspecify.annotations.NullMarked;
