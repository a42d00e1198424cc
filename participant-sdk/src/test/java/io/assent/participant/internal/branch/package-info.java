/** Tests of branches in a running application. */
@NullMarked
package io.assent.participant.internal.branch;

import org.jspecify.annotations.NullMarked;
