package io.assent.test;

import io.assent.participant.internal.action.ActionWorker;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.internal.saga.SagaResumer;
import io.assent.participant.internal.xa.branch.BranchRegistry;
import io.assent.participant.internal.xa.store.TransactionKeyTable;
import io.assent.protocol.TransactionId;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.DestructionAwareBeanPostProcessor;

/** Tracks the participants of all open application contexts, and reports the work that they have yet to complete. */
final class Participants implements DestructionAwareBeanPostProcessor {

    private final Set<Object> beans = new CopyOnWriteArraySet<>();

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
        if (bean instanceof TransactionKeyTable keys) {
            keys.forgetOtherClusters();
        }
        if (requiresDestruction(bean)) {
            beans.add(bean);
        }
        return bean;
    }

    @Override
    public boolean requiresDestruction(Object bean) {
        return bean instanceof BranchRegistry || bean instanceof ActionWorker || bean instanceof SagaResumer;
    }

    @Override
    public void postProcessBeforeDestruction(Object bean, String name) {
        beans.remove(bean);
    }

    /** Returns the IDs of the participants whose branch is open or is running its callbacks. */
    Stream<String> busyWith(TransactionId transaction) {
        return beansOf(BranchRegistry.class)
                .filter(branches -> !branches.isDoneWith(transaction))
                .map(BranchRegistry::participant);
    }

    /** Returns the incomplete actions. A paused context is skipped, because its database may have been stopped. */
    List<PendingAction> actions() {
        return beansOf(ActionWorker.class)
                .filter(ActionWorker::isRunning)
                .flatMap(worker -> worker.pending().stream())
                .toList();
    }

    /** Makes one attempt of each waiting saga in a running context, and returns the number of attempts. */
    int resumeSagas() {
        return beansOf(SagaResumer.class)
                .filter(SagaResumer::isRunning)
                .mapToInt(SagaResumer::resumeAllNow)
                .sum();
    }

    private <T> Stream<T> beansOf(Class<T> type) {
        return beans.stream().filter(type::isInstance).map(type::cast);
    }
}
