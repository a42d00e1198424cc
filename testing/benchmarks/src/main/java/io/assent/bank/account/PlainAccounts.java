package io.assent.bank.account;

import java.math.BigDecimal;
import java.util.UUID;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Moves money as {@link Accounts} does, with the same statements, but in a local transaction. */
@Service
class PlainAccounts {

    private final AccountRepository accounts;
    private final LedgerRepository ledger;

    PlainAccounts(AccountRepository accounts, LedgerRepository ledger) {
        this.accounts = accounts;
        this.ledger = ledger;
    }

    @Transactional
    AccountView move(String id, BigDecimal amount) {
        if (accounts.add(id, amount) == 0) {
            throw AccountException.insufficientFunds(id);
        }
        String call = UUID.randomUUID().toString();
        ledger.save(new LedgerEntry(call, call, id, amount));
        return accounts.findById(id).map(AccountView::of).orElseThrow(() -> AccountException.notFound(id));
    }
}
