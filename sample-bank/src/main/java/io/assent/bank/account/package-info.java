/** Accounts and their ledger: the participant side of a transfer. */
@NullMarked
package io.assent.bank.account;

import org.jspecify.annotations.NullMarked;
