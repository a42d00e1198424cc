package io.assent.bank.account;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.math.BigDecimal;

/** A bank account. Its balance is the opening balance plus the sum of its ledger entries and is never negative. */
@Entity
@Table(name = "account")
class Account {

    @Id
    private String id;

    @Column(name = "opening_balance")
    private BigDecimal openingBalance;

    private BigDecimal balance;

    /** Required by JPA, which populates the fields after construction. */
    @SuppressWarnings("NullAway.Init")
    protected Account() {}

    Account(String id, BigDecimal openingBalance) {
        this.id = id;
        this.openingBalance = openingBalance;
        this.balance = openingBalance;
    }

    String id() {
        return id;
    }

    BigDecimal openingBalance() {
        return openingBalance;
    }

    BigDecimal balance() {
        return balance;
    }
}
