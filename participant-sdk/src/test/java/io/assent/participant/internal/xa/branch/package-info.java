/** Tests of branches in a running application. */
@NullMarked
package io.assent.participant.internal.xa.branch;

import org.jspecify.annotations.NullMarked;
