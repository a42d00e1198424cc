package io.assent.bank.account;

import java.util.UUID;
import org.springframework.data.repository.Repository;

/** Append-only repository of ledger entries. */
interface LedgerRepository extends Repository<LedgerEntry, UUID> {

    LedgerEntry save(LedgerEntry entry);
}
