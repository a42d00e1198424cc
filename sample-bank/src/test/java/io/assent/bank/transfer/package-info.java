/** Tests for the error responses of transfers. */
@NullMarked
package io.assent.bank.transfer;

import org.jspecify.annotations.NullMarked;
