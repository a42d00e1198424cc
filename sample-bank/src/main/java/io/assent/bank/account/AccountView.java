package io.assent.bank.account;

import java.math.BigDecimal;

/**
 * The REST representation of an account.
 *
 * @param id the account ID
 * @param balance the balance, with at most two decimal places; never negative
 */
public record AccountView(String id, BigDecimal balance) {

    static AccountView of(Account account) {
        return new AccountView(account.id(), account.balance());
    }
}
