package io.assent.protocol.state;

import io.assent.protocol.TransactionId;

/** An idempotency key and the transaction that it identifies, as a slot move transfers them. */
public record SlotKey(String key, TransactionId transaction) {}
