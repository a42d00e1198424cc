package io.assent.benchmarks.peers;

import jakarta.transaction.TransactionManager;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import javax.sql.XAConnection;
import javax.sql.XADataSource;
import javax.transaction.xa.XAResource;

/** Runs transfers sequentially from the first database to the second, on its own connections. */
final class JtaCaller {

    private static final BigDecimal AMOUNT = new BigDecimal("0.01");

    private final TransactionManager transactions;
    private final int accounts;
    private final Account from;
    private final Account to;

    JtaCaller(TransactionManager transactions, XADataSource from, XADataSource to, int accounts) throws SQLException {
        this.transactions = transactions;
        this.accounts = accounts;
        this.from = new Account(from.getXAConnection());
        this.to = new Account(to.getXAConnection());
    }

    /**
     * The results of one caller.
     *
     * @param nanos the duration of each committed transfer
     * @param failures the error of each failed transfer
     */
    record Result(List<Long> nanos, List<String> failures) {}

    /** Runs transfers until the given {@link System#nanoTime} value. */
    Result transferUntil(long end) throws Exception {
        Result result = new Result(new ArrayList<>(), new ArrayList<>());
        for (long begin = System.nanoTime(); begin - end < 0; begin = System.nanoTime()) {
            transactions.begin();
            try {
                transactions.getTransaction().enlistResource(from.resource());
                transactions.getTransaction().enlistResource(to.resource());
                from.move(anyAccount(), AMOUNT.negate());
                to.move(anyAccount(), AMOUNT);
                transactions.commit();
                result.nanos().add(System.nanoTime() - begin);
            } catch (Exception e) {
                result.failures().add(e.toString());
                if (transactions.getTransaction() != null) {
                    transactions.rollback();
                }
            }
        }
        return result;
    }

    private String anyAccount() {
        return "a" + ThreadLocalRandom.current().nextInt(accounts);
    }

    /** One side of a transfer. Executes the same statements as the sample bank. */
    private static final class Account {

        private final XAResource resource;
        private final PreparedStatement update;
        private final PreparedStatement insert;
        private final PreparedStatement select;

        Account(XAConnection session) throws SQLException {
            resource = session.getXAResource();
            Connection connection = session.getConnection();
            update = connection.prepareStatement(
                    "update account set balance = balance + ? where id = ? and balance + ? >= 0");
            select = connection.prepareStatement("select id, balance, opening_balance from account where id = ?");
            insert = connection.prepareStatement(
                    "insert into ledger (account, amount, call_id, transaction_id, effect_id) values (?, ?, ?, ?, ?)");
        }

        XAResource resource() {
            return resource;
        }

        void move(String account, BigDecimal amount) throws SQLException {
            update.setBigDecimal(1, amount);
            update.setString(2, account);
            update.setBigDecimal(3, amount);
            if (update.executeUpdate() != 1) {
                throw new SQLException("No account " + account + ", or too little on it");
            }
            select.setString(1, account);
            try (ResultSet row = select.executeQuery()) {
                row.next();
            }
            String call = UUID.randomUUID().toString();
            insert.setString(1, account);
            insert.setBigDecimal(2, amount);
            insert.setString(3, call);
            insert.setString(4, call);
            insert.setObject(5, UUID.randomUUID());
            insert.executeUpdate();
        }
    }
}
