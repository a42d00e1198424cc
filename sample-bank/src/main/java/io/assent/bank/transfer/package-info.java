/** Transfers between accounts at the same bank or at different banks: the initiator side of a transfer. */
@NullMarked
package io.assent.bank.transfer;

import org.jspecify.annotations.NullMarked;
