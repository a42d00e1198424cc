package io.assent.bank.account;

import java.math.BigDecimal;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Modifying;
import org.springframework.data.jpa.repository.Query;

/** Repository of accounts, with an atomic balance update. */
interface AccountRepository extends JpaRepository<Account, String> {

    /**
     * Adds an amount to the balance unless the result would be negative. The check and the update are one statement, so
     * the row does not have to be locked first.
     *
     * @param amount the amount to add, negative for a debit
     * @return 1 if the account was updated, or 0 if it does not exist or has insufficient funds
     */
    @Modifying(flushAutomatically = true, clearAutomatically = true)
    @Query("update Account a set a.balance = a.balance + :amount where a.id = :id and a.balance + :amount >= 0")
    int add(String id, BigDecimal amount);

    /** Returns the sum of all balances. One statement reads from one snapshot, and takes no locks. */
    @Query("select coalesce(sum(a.balance), 0) from Account a")
    BigDecimal total();
}
