package io.assent.participant.internal.spring;

import java.util.Optional;
import java.util.Set;

/**
 * Detects work that runs during bean creation, such as creating tables. That work belongs to application startup, even
 * if lazy initialization defers it to the first request that needs the bean.
 */
final class BeanCreation {

    private static final String BEAN_FACTORY =
            "org.springframework.beans.factory.support.AbstractAutowireCapableBeanFactory";

    /** The classes through which a thread enters a transaction. Bean creation that began earlier is ignored. */
    private static final Set<String> ENTRY_POINTS = Set.of(
            "io.assent.participant.internal.http.TransactionFilter",
            "io.assent.participant.initiator.DistributedTransactions");

    private BeanCreation() {}

    /** Returns whether this thread has begun to create a bean since it entered its transaction. Walks the stack. */
    static boolean isInProgress() {
        Optional<String> nearest = StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .filter(name -> name.equals(BEAN_FACTORY) || ENTRY_POINTS.contains(name))
                        .findFirst());
        return nearest.filter(BEAN_FACTORY::equals).isPresent();
    }
}
