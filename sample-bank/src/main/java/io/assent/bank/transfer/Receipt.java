package io.assent.bank.transfer;

import io.assent.protocol.Outcome;

/**
 * The response to a committed transfer.
 *
 * @param transaction the transaction ID
 * @param outcome always {@code COMMITTED}; any other result is reported as problem details
 */
record Receipt(String transaction, Outcome outcome) {}
