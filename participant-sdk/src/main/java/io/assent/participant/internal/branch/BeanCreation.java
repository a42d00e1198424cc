package io.assent.participant.internal.branch;

import java.util.Optional;
import java.util.Set;

/**
 * What a bean does while it is made, as creating its tables, belongs to the start of the application, also where lazy
 * initialization makes it in the first request that needs it.
 */
final class BeanCreation {

    private static final String MAKES_BEANS =
            "org.springframework.beans.factory.support.AbstractAutowireCapableBeanFactory";

    /** Where a thread enters a transaction; what was being made before that is no matter. */
    private static final Set<String> ENTRANCES = Set.of(
            "io.assent.participant.internal.http.TransactionFilter",
            "io.assent.participant.initiator.DistributedTransactions");

    private BeanCreation() {}

    /** Returns whether this thread has begun to create a bean since it entered its transaction. Walks the stack. */
    static boolean isUnderWay() {
        Optional<String> nearest = StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName)
                        .filter(name -> name.equals(MAKES_BEANS) || ENTRANCES.contains(name))
                        .findFirst());
        return nearest.filter(MAKES_BEANS::equals).isPresent();
    }
}
