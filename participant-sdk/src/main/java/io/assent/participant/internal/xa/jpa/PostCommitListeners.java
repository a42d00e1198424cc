package io.assent.participant.internal.xa.jpa;

import io.assent.participant.internal.xa.spring.CommitObservers;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import io.assent.participant.internal.xa.spring.WorkPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.hibernate.Interceptor;
import org.hibernate.Transaction;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerGroup;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.PostCommitDeleteEventListener;
import org.hibernate.event.spi.PostCommitInsertEventListener;
import org.hibernate.event.spi.PostCommitUpdateEventListener;
import org.hibernate.event.spi.PostDeleteEvent;
import org.hibernate.event.spi.PostDeleteEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.event.spi.PostInsertEventListener;
import org.hibernate.event.spi.PostUpdateEvent;
import org.hibernate.event.spi.PostUpdateEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * Delays Hibernate's post-commit listeners until the outcome of the distributed transaction is known. Hibernate would
 * call them at the end of a unit of work, although the branch can still roll back.
 *
 * <p>The listeners of each kind of event are replaced by a single listener that delegates to them. As in Hibernate, a
 * listener without a method such as {@code onPostInsertCommitFailed} receives its ordinary call after either outcome.
 */
public final class PostCommitListeners {

    private PostCommitListeners() {}

    /** Takes over the post-commit listeners that the application has registered so far. */
    public static void install(SessionFactoryImplementor factory, UnitOfWorkTracker units) {
        EventListenerRegistry registry = factory.getEventEngine().getListenerRegistry();
        replace(registry.getEventListenerGroup(EventType.POST_COMMIT_INSERT), found -> new Inserts(found, units));
        replace(registry.getEventListenerGroup(EventType.POST_COMMIT_UPDATE), found -> new Updates(found, units));
        replace(registry.getEventListenerGroup(EventType.POST_COMMIT_DELETE), found -> new Deletes(found, units));
        Optional.ofNullable(factory.getSessionFactoryOptions().getInterceptor())
                .ifPresent(interceptor -> CommitObservers.warnIfImplemented(
                        interceptor, Interceptor.class, "afterTransactionCompletion", Transaction.class));
    }

    private static <T> void replace(EventListenerGroup<T> group, Function<List<T>, T> replacement) {
        List<T> originals = new ArrayList<>();
        // This calls no listener. The list takes the place of the event, and collects the listeners.
        group.fireEventOnEachListener(originals, (listener, list) -> list.add(listener));
        if (!originals.isEmpty()) {
            group.clearListeners();
            group.appendListener(replacement.apply(originals));
        }
    }

    /**
     * In a unit of work, runs {@code committed} or {@code failed} once the outcome is known. Outside a unit, the commit
     * that Hibernate reports is final, so {@code committed} runs immediately.
     */
    private static void atOutcome(UnitOfWorkTracker units, Runnable committed, Runnable failed) {
        if (units.position() != WorkPosition.IN_UNIT) {
            committed.run();
            return;
        }
        units.addCallback(new TransactionSynchronization() {
            @Override
            public void afterCompletion(int status) {
                (status == STATUS_COMMITTED ? committed : failed).run();
            }
        });
    }

    private record Inserts(List<PostInsertEventListener> listeners, UnitOfWorkTracker units)
            implements PostCommitInsertEventListener {

        @Override
        public boolean requiresPostCommitHandling(EntityPersister persister) {
            return listeners.stream().anyMatch(listener -> listener.requiresPostCommitHandling(persister));
        }

        @Override
        public void onPostInsert(PostInsertEvent event) {
            atOutcome(
                    units,
                    () -> listeners.forEach(listener -> listener.onPostInsert(event)),
                    () -> onPostInsertCommitFailed(event));
        }

        @Override
        public void onPostInsertCommitFailed(PostInsertEvent event) {
            for (PostInsertEventListener listener : listeners) {
                if (listener instanceof PostCommitInsertEventListener aware) {
                    aware.onPostInsertCommitFailed(event);
                } else {
                    listener.onPostInsert(event);
                }
            }
        }
    }

    private record Updates(List<PostUpdateEventListener> listeners, UnitOfWorkTracker units)
            implements PostCommitUpdateEventListener {

        @Override
        public boolean requiresPostCommitHandling(EntityPersister persister) {
            return listeners.stream().anyMatch(listener -> listener.requiresPostCommitHandling(persister));
        }

        @Override
        public void onPostUpdate(PostUpdateEvent event) {
            atOutcome(
                    units,
                    () -> listeners.forEach(listener -> listener.onPostUpdate(event)),
                    () -> onPostUpdateCommitFailed(event));
        }

        @Override
        public void onPostUpdateCommitFailed(PostUpdateEvent event) {
            for (PostUpdateEventListener listener : listeners) {
                if (listener instanceof PostCommitUpdateEventListener aware) {
                    aware.onPostUpdateCommitFailed(event);
                } else {
                    listener.onPostUpdate(event);
                }
            }
        }
    }

    private record Deletes(List<PostDeleteEventListener> listeners, UnitOfWorkTracker units)
            implements PostCommitDeleteEventListener {

        @Override
        public boolean requiresPostCommitHandling(EntityPersister persister) {
            return listeners.stream().anyMatch(listener -> listener.requiresPostCommitHandling(persister));
        }

        @Override
        public void onPostDelete(PostDeleteEvent event) {
            atOutcome(
                    units,
                    () -> listeners.forEach(listener -> listener.onPostDelete(event)),
                    () -> onPostDeleteCommitFailed(event));
        }

        @Override
        public void onPostDeleteCommitFailed(PostDeleteEvent event) {
            for (PostDeleteEventListener listener : listeners) {
                if (listener instanceof PostCommitDeleteEventListener aware) {
                    aware.onPostDeleteCommitFailed(event);
                } else {
                    listener.onPostDelete(event);
                }
            }
        }
    }
}
