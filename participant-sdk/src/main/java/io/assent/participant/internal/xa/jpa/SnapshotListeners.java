package io.assent.participant.internal.xa.jpa;

import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.hibernate.Hibernate;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.event.service.spi.EventListenerRegistry;
import org.hibernate.event.spi.EventType;
import org.hibernate.event.spi.MergeContext;
import org.hibernate.event.spi.MergeEvent;
import org.hibernate.event.spi.MergeEventListener;
import org.hibernate.event.spi.PostCollectionUpdateEvent;
import org.hibernate.event.spi.PostDeleteEvent;
import org.hibernate.event.spi.PostDeleteEventListener;
import org.hibernate.event.spi.PostInsertEvent;
import org.hibernate.event.spi.PostInsertEventListener;
import org.hibernate.event.spi.PostUpdateEvent;
import org.hibernate.event.spi.PostUpdateEventListener;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Reports Hibernate's loads, writes and merges to the thread's {@link EntitySnapshots}, and rejects a merge that would
 * overwrite a newer state of its row. The listeners do nothing on a thread without snapshots.
 */
final class SnapshotListeners {

    private final UnitOfWorkTracker units;
    private final Supplier<@Nullable EntitySnapshots> threadSnapshots;

    /**
     * Creates the listeners.
     *
     * @param watched returns the snapshots of the current thread, or null if it has none
     */
    SnapshotListeners(UnitOfWorkTracker units, Supplier<@Nullable EntitySnapshots> watched) {
        this.units = units;
        this.threadSnapshots = watched;
    }

    void registerWith(SessionFactoryImplementor factory) {
        EventListenerRegistry listeners = factory.getEventEngine().getListenerRegistry();
        listeners
                .getEventListenerGroup(EventType.POST_LOAD)
                .appendListener(event -> record(event.getEntity(), event.getPersister()));
        Writes writes = new Writes();
        listeners.getEventListenerGroup(EventType.POST_INSERT).appendListener(writes);
        listeners.getEventListenerGroup(EventType.POST_UPDATE).appendListener(writes);
        listeners.getEventListenerGroup(EventType.POST_DELETE).appendListener(writes);
        listeners.getEventListenerGroup(EventType.POST_COLLECTION_UPDATE).appendListener(this::collectionUpdated);
        listeners.getEventListenerGroup(EventType.EVICT).appendListener(event -> release(event.getObject()));
        listeners.getEventListenerGroup(EventType.MERGE).prependListener((Merges)
                event -> ifWatched(event, SnapshotListeners::beforeMerge));
        listeners.getEventListenerGroup(EventType.MERGE).appendListener((Merges)
                event -> ifWatched(event, SnapshotListeners::afterMerge));
    }

    /**
     * Records the entity's current state. Work that {@code REQUIRES_NEW} or {@code NOT_SUPPORTED} has made independent
     * records only entities that the snapshots already know.
     */
    private void record(Object entity, EntityPersister persister) {
        EntitySnapshots snapshots = threadSnapshots.get();
        if (snapshots != null && (snapshots.contains(entity) || !units.isDeclaredIndependent())) {
            snapshots.record(entity, persister, persister.getValues(entity));
        }
    }

    private void release(Object entity) {
        EntitySnapshots snapshots = threadSnapshots.get();
        if (snapshots != null && Hibernate.isInitialized(entity)) {
            snapshots.release(Hibernate.unproxy(entity));
        }
    }

    private void collectionUpdated(PostCollectionUpdateEvent event) {
        Object owner = event.getAffectedOwnerOrNull();
        String role = event.getCollection().getRole();
        if (owner != null && role != null) {
            copies().ifPresent(copies -> copies.updated(owner, role));
        }
    }

    private Optional<EntityCopies> copies() {
        return Optional.ofNullable(threadSnapshots.get()).map(EntitySnapshots::copies);
    }

    private void ifWatched(MergeEvent event, BiConsumer<EntitySnapshots, MergeEvent> listener) {
        EntitySnapshots snapshots = threadSnapshots.get();
        if (snapshots != null && Hibernate.isInitialized(event.getOriginal())) {
            listener.accept(snapshots, event);
        }
    }

    /**
     * Rejects the merge if the session has its own instance of the row with an unflushed change that did not come from
     * the merged entity. The merge would overwrite that change.
     */
    private static void beforeMerge(EntitySnapshots snapshots, MergeEvent event) {
        Object detached = Hibernate.unproxy(event.getOriginal());
        if (snapshots.hasModifiedCopy(detached, event.getSession())) {
            throw overwriteError(detached);
        }
    }

    /**
     * Rejects the merge if the detached entity would overwrite a newer state of its row, and otherwise records it as
     * saved. At this point, the merge has loaded the row's current state, which the next flush would replace.
     */
    @SuppressWarnings("ReferenceEquality")
    private static void afterMerge(EntitySnapshots snapshots, MergeEvent event) {
        Object detached = Hibernate.unproxy(event.getOriginal());
        Object managed = Hibernate.unproxy(event.getResult());
        EntityEntry entry = event.getSession().getPersistenceContext().getEntry(managed);
        if (snapshots.isOutdated(detached)) {
            throw overwriteError(detached);
        }
        // Saving an unmodified entity could also undo a change that no listener has seen, such as a bulk update.
        if (entry != null && managed != detached && snapshots.savingWouldRevertRow(detached, entry.getLoadedState())) {
            throw overwriteError(detached);
        }
        snapshots.merged(detached, managed);
    }

    private static IllegalTransactionStateException overwriteError(Object detached) {
        return new IllegalTransactionStateException(
                "Saving this " + detached.getClass().getSimpleName()
                        + " would overwrite a change that was made to its row since it was loaded. Add @Transactional"
                        + " to the @DistributedTransactional method, so that all of its work shares one persistence"
                        + " context.");
    }

    /** Treats a cascaded merge like a direct one. */
    @FunctionalInterface
    private interface Merges extends MergeEventListener {

        @Override
        default void onMerge(MergeEvent event, MergeContext copiedAlready) {
            onMerge(event);
        }
    }

    private final class Writes implements PostInsertEventListener, PostUpdateEventListener, PostDeleteEventListener {

        @Override
        public void onPostInsert(PostInsertEvent event) {
            record(event.getEntity(), event.getPersister());
        }

        @Override
        public void onPostUpdate(PostUpdateEvent event) {
            record(event.getEntity(), event.getPersister());
            copies().ifPresent(copies -> copies.updated(event.getEntity(), EntityCopies.COLUMNS));
        }

        @Override
        public void onPostDelete(PostDeleteEvent event) {
            release(event.getEntity());
            copies().ifPresent(copies -> copies.deleted(event.getEntity()));
        }

        @Override
        public boolean requiresPostCommitHandling(EntityPersister persister) {
            return false;
        }
    }
}
