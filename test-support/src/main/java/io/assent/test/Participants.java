package io.assent.test;

import io.assent.participant.internal.branch.Branches;
import io.assent.protocol.TransactionId;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;

/** Tracks the participants of all open application contexts, and reports the work that they have yet to complete. */
final class Participants implements DestructionAwareBeanPostProcessor {

    private final Set<Branches> registries = new CopyOnWriteArraySet<>();

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof Branches branches) {
            registries.add(branches);
        }
        return bean;
    }

    @Override
    public boolean requiresDestruction(Object bean) {
        return bean instanceof Branches;
    }

    @Override
    public void postProcessBeforeDestruction(Object bean, String name) {
        if (bean instanceof Branches branches) {
            registries.remove(branches);
        }
    }

    /** Describes the work that remains for the transaction. The coordinator does not wait for rollbacks. */
    Stream<String> pendingWork(TransactionId transaction) {
        return registries.stream()
                .filter(branches -> !branches.isDoneWith(transaction))
                .map(branches -> "the branch of \"" + branches.participant() + "\" is open or running its callbacks");
    }
}
