package io.assent.participant.parity;

import io.assent.participant.Branch;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.SagaStep;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

/**
 * A transactional method for each isolation level. The subclasses differ only in their annotations. A method receives
 * the key of its work, because the argument of a saga step is stored as JSON.
 */
abstract class IsolatedCalls {

    private static final Map<String, Runnable> WORK = new ConcurrentHashMap<>();

    /** Returns the key with which a method runs this work. */
    static String keyOf(Runnable work) {
        String key = UUID.randomUUID().toString();
        WORK.put(key, work);
        return key;
    }

    @Transactional
    public void byDefault(String key) {
        WORK.remove(key).run();
    }

    @Transactional(isolation = Isolation.READ_UNCOMMITTED)
    public void readUncommitted(String key) {
        WORK.remove(key).run();
    }

    @Transactional(isolation = Isolation.READ_COMMITTED)
    public void readCommitted(String key) {
        WORK.remove(key).run();
    }

    @Transactional(isolation = Isolation.REPEATABLE_READ)
    public void repeatableRead(String key) {
        WORK.remove(key).run();
    }

    @Transactional(isolation = Isolation.SERIALIZABLE)
    public void serializable(String key) {
        WORK.remove(key).run();
    }

    static class Local extends IsolatedCalls {}

    @Branch
    static class Called extends IsolatedCalls {}

    @DistributedTransactional
    static class Initiating extends IsolatedCalls {}

    static class Steps extends IsolatedCalls {

        @Override
        @SagaStep("default")
        public void byDefault(String key) {
            super.byDefault(key);
        }

        @Override
        @SagaStep("uncommitted")
        public void readUncommitted(String key) {
            super.readUncommitted(key);
        }

        @Override
        @SagaStep("committed")
        public void readCommitted(String key) {
            super.readCommitted(key);
        }

        @Override
        @SagaStep("repeatable")
        public void repeatableRead(String key) {
            super.repeatableRead(key);
        }

        @Override
        @SagaStep("serializable")
        public void serializable(String key) {
            super.serializable(key);
        }

        @Compensate({"default", "uncommitted", "committed", "repeatable", "serializable"})
        public void compensate(String key) {
            throw new AssertionError("No saga of this test is cancelled");
        }
    }
}
