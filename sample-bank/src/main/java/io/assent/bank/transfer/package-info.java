/** Operations that involve several banks: initiating a transfer, and reading a consistent total. */
@NullMarked
package io.assent.bank.transfer;

import org.jspecify.annotations.NullMarked;
