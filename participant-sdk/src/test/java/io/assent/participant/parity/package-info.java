/** Compares code under {@code @Transactional} with the same code in a branch and in an initiator. */
@NullMarked
package io.assent.participant.parity;

import org.jspecify.annotations.NullMarked;
