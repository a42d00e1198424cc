/** Tests of the called side of a transaction. */
@NullMarked
package io.assent.participant.internal.transaction;

import org.jspecify.annotations.NullMarked;
