package io.assent.participant;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.internal.jdbc.EnclosingTransaction;
import io.assent.participant.internal.xa.jpa.HibernateSupport;
import io.assent.participant.internal.xa.jpa.InheritedFilters;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ReflectionUtils;

/** Fails any test of the SDK that leaves a transaction, a resource or a unit of work bound to its thread. */
public final class CleanThread implements AfterEachCallback {

    @Override
    public void afterEach(ExtensionContext context) {
        assertThat(leftovers()).as("state left on the thread").isEmpty();
    }

    /** Returns the state of Spring and the SDK that is bound to this thread. */
    public static List<Object> leftovers() {
        List<Object> found = new ArrayList<>(
                TransactionSynchronizationManager.getResourceMap().values());
        if (TransactionSynchronizationManager.isSynchronizationActive()
                || TransactionSynchronizationManager.isActualTransactionActive()
                || TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
            found.add("a Spring transaction");
        }
        for (Class<?> type : List.of(
                TransactionContext.class,
                EnclosingTransaction.class,
                UnitOfWorkTracker.class,
                HibernateSupport.class,
                InheritedFilters.class)) {
            ReflectionUtils.doWithFields(
                    type,
                    field -> {
                        ReflectionUtils.makeAccessible(field);
                        if (((ThreadLocal<?>) field.get(null)).get() != null) {
                            found.add(field);
                        }
                    },
                    field -> field.getType() == ThreadLocal.class && Modifier.isStatic(field.getModifiers()));
        }
        return found;
    }
}
