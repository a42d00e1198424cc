package io.assent.participant.parity;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.springframework.transaction.annotation.Propagation;

/**
 * A small application that runs in one transaction.
 *
 * @param aborts whether the transaction fails after the last step
 */
record Program(List<Step> steps, boolean aborts) {

    /** A data access library. */
    enum Library {
        JDBC,
        MYBATIS,
        JOOQ,
        SPRING_DATA_JDBC,
        JPA
    }

    /** A way to declare a transaction. */
    enum Declaration {
        ANNOTATION,
        TEMPLATE,
        RULE_BY_NAME,
        /** A template on a transaction manager that is not a bean. */
        PRIVATE_MANAGER
    }

    sealed interface Step {}

    record Insert(Library library, int id) implements Step {}

    record Read(Library library) implements Step {}

    /** Throws an exception. A checked one does not roll back. */
    record Throw(boolean checked) implements Step {}

    /** Calls a transactional method, and continues after its exception if {@code catches} is set. */
    record Call(Declaration declaration, Propagation propagation, boolean readOnly, boolean catches, List<Step> body)
            implements Step {

        Call withBody(List<Step> steps) {
            return new Call(declaration, propagation, readOnly, catches, steps);
        }
    }

    /** Removes steps for as long as the program still fails. */
    Program shrink(Predicate<Program> fails) {
        return withOneStepLess(steps).stream()
                .map(shorter -> new Program(shorter, aborts))
                .filter(fails)
                .findFirst()
                .map(shorter -> shorter.shrink(fails))
                .orElse(this);
    }

    private static List<List<Step>> withOneStepLess(List<Step> steps) {
        List<List<Step>> variants = new ArrayList<>();
        for (int index = 0; index < steps.size(); index++) {
            List<Step> without = new ArrayList<>(steps);
            Step removed = without.remove(index);
            variants.add(without);
            if (removed instanceof Call call) {
                for (List<Step> body : withOneStepLess(call.body())) {
                    List<Step> changed = new ArrayList<>(steps);
                    changed.set(index, call.withBody(body));
                    variants.add(changed);
                }
            }
        }
        return variants;
    }
}
