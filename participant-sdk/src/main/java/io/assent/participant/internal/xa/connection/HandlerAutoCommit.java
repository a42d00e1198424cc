package io.assent.participant.internal.xa.connection;

import io.assent.participant.internal.xa.inspection.KnownCaller;
import io.assent.participant.internal.xa.spring.HandlerThread;
import java.sql.Connection;
import java.sql.SQLException;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Commits the statements that an action handler runs through Spring without a transaction. A pool whose auto-commit is
 * disabled would roll them back.
 */
final class HandlerAutoCommit {

    private HandlerAutoCommit() {}

    /** Returns the connection, in auto-commit mode until it is closed if it is for such statements. */
    static Connection apply(Connection connection) throws SQLException {
        if (!HandlerThread.isCurrent()
                || TransactionSynchronizationManager.isActualTransactionActive()
                || connection.getAutoCommit()
                || !KnownCaller.STATEMENT_TEMPLATE.isOnStack()) {
            return connection;
        }
        connection.setAutoCommit(true);
        ProxyFactory proxy = new ProxyFactory();
        proxy.setTarget(connection);
        proxy.addInterface(Connection.class);
        proxy.addAdvice((MethodInterceptor) call -> {
            if (call.getMethod().getName().equals("close") && !connection.isClosed()) {
                try (connection) {
                    connection.setAutoCommit(false);
                }
                return null;
            }
            return call.proceed();
        });
        return (Connection) proxy.getProxy(HandlerAutoCommit.class.getClassLoader());
    }
}
