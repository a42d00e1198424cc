package io.assent.participant.internal.xa.jpa;

import io.assent.participant.ContextState;
import io.assent.participant.TransactionContext;
import io.assent.participant.internal.jdbc.OrmSupport;
import io.assent.participant.internal.xa.spring.UnitOfWorkTracker;
import jakarta.persistence.EntityManagerFactory;
import jakarta.transaction.Synchronization;
import java.sql.Connection;
import java.util.Arrays;
import java.util.Optional;
import org.hibernate.Hibernate;
import org.hibernate.SessionFactory;
import org.hibernate.binder.internal.TenantIdBinder;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.orm.jpa.EntityManagerFactoryInfo;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronization;

/** Connects Hibernate's sessions to branches, and watches for entity changes that no session would flush. */
public final class HibernateSupport implements OrmSupport {

    /** The number of entities up to which a session is reloaded, which takes one query for each. */
    private static final int MAX_REFRESHED = 100;

    private static final Logger LOG = LoggerFactory.getLogger(HibernateSupport.class);
    private static final ThreadLocal<@Nullable EntitySnapshots> WATCHED = new ThreadLocal<>();
    private final UnitOfWorkTracker units;
    private volatile boolean listening;

    public HibernateSupport(UnitOfWorkTracker units) {
        this.units = units;
    }

    private static @Nullable SessionImplementor sessionOf(@Nullable Object resource) {
        return resource instanceof EntityManagerHolder holder
                        && holder.getEntityManager().getDelegate() instanceof SessionImplementor session
                ? session
                : null;
    }

    @Override
    public boolean releaseConnection(Object resource) {
        SessionImplementor session = sessionOf(resource);
        if (session != null) {
            session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
        }
        return session != null;
    }

    @Override
    public @Nullable Connection connectionOf(Object resource) {
        SessionImplementor session = sessionOf(resource);
        return session == null
                ? null
                : session.getJdbcCoordinator().getLogicalConnection().getPhysicalConnection();
    }

    @Override
    public boolean filtersByTenant(ListableBeanFactory beans) {
        return beans.getBeansOfType(EntityManagerFactory.class).values().stream()
                .map(factory -> factory instanceof EntityManagerFactoryInfo proxy
                        ? proxy.getNativeEntityManagerFactory()
                        : factory)
                .anyMatch(factory -> factory instanceof SessionFactory sessions
                        && sessions.getDefinedFilterNames().contains(TenantIdBinder.FILTER_NAME));
    }

    @Override
    public boolean isDirty(Object resource) {
        SessionImplementor session = sessionOf(resource);
        return session != null && session.isDirty();
    }

    @Override
    public boolean afterLastFlush(Object resource, Runnable action) {
        SessionImplementor session = sessionOf(resource);
        if (session != null) {
            session.getTransaction().registerSynchronization(new Synchronization() {
                @Override
                public void beforeCompletion() {
                    action.run();
                }

                @Override
                public void afterCompletion(int status) {}
            });
        }
        return session != null;
    }

    @Override
    public void clearUnlessCommitted(TransactionContext context, @Nullable Object resource) {
        SessionImplementor session = sessionOf(resource);
        if (session != null && context.isInitiated()) {
            context.registerSynchronization(new TransactionSynchronization() {
                @Override
                public void afterCompletion(int status) {
                    if (status != STATUS_COMMITTED) {
                        session.clear();
                    }
                }
            });
        }
    }

    @Override
    public void clear(Object resource) {
        SessionImplementor session = sessionOf(resource);
        if (session != null) {
            session.clear();
        }
    }

    @Override
    public void refresh(Object resource) {
        SessionImplementor session = sessionOf(resource);
        if (session == null) {
            return;
        }
        try {
            var entities = session.getPersistenceContext().reentrantSafeEntityEntries();
            // Reloading would discard unsaved changes. A detached entity keeps them, and can still be saved.
            if (entities.length > MAX_REFRESHED || session.isDirty()) {
                session.clear();
            } else {
                Arrays.stream(entities).forEach(managed -> EntityCopies.reload(session, managed.getKey()));
            }
        } catch (RuntimeException e) {
            LOG.debug("Detached the request's entities, because they could not be reloaded", e);
            session.clear();
        } finally {
            releaseConnection(resource);
        }
    }

    @Override
    public void stopWatching(Object resourceFactory) {
        EntitySnapshots snapshots = WATCHED.get();
        if (snapshots != null) {
            snapshots.ignore(
                    resourceFactory instanceof EntityManagerFactoryInfo proxy
                            ? proxy.getNativeEntityManagerFactory()
                            : resourceFactory);
        }
    }

    @Override
    public TransactionContext.Scope inheritFilters(Object resource) {
        SessionImplementor session = sessionOf(resource);
        return session == null ? () -> {} : InheritedFilters.from(session);
    }

    /** Registers the listeners on which {@link #watchEntities} relies. */
    public void listenTo(SessionFactoryImplementor factory) {
        EventListenerRegistry listeners = factory.getEventEngine().getListenerRegistry();
        listeners
                .getEventListenerGroup(EventType.POST_LOAD)
                .appendListener(event -> record(event.getEntity(), event.getPersister()));
        Writes writes = new Writes();
        listeners.getEventListenerGroup(EventType.POST_INSERT).appendListener(writes);
        listeners.getEventListenerGroup(EventType.POST_UPDATE).appendListener(writes);
        listeners.getEventListenerGroup(EventType.POST_DELETE).appendListener(writes);
        listeners
                .getEventListenerGroup(EventType.POST_COLLECTION_UPDATE)
                .appendListener(HibernateSupport::collectionUpdated);
        listeners.getEventListenerGroup(EventType.EVICT).appendListener(event -> release(event.getObject()));
        listeners.getEventListenerGroup(EventType.MERGE).prependListener((Merges) HibernateSupport::beforeMerge);
        listeners.getEventListenerGroup(EventType.MERGE).appendListener((Merges) HibernateSupport::afterMerge);
        listening = true;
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

    private static void collectionUpdated(PostCollectionUpdateEvent event) {
        Object owner = event.getAffectedOwnerOrNull();
        String role = event.getCollection().getRole();
        if (owner != null && role != null) {
            copies().ifPresent(copies -> copies.updated(owner, role));
        }
    }

    private static Optional<EntityCopies> copies() {
        return Optional.ofNullable(WATCHED.get()).map(EntitySnapshots::copies);
    }

    private void record(Object entity, EntityPersister persister) {
        EntitySnapshots snapshots = WATCHED.get();
        if (snapshots != null && (snapshots.contains(entity) || !units.isDeclaredIndependent())) {
            snapshots.record(entity, persister, persister.getValues(entity));
        }
    }

    private void release(Object entity) {
        EntitySnapshots snapshots = WATCHED.get();
        if (snapshots != null && Hibernate.isInitialized(entity)) {
            snapshots.release(Hibernate.unproxy(entity));
        }
    }

    private static void beforeMerge(EntitySnapshots snapshots, MergeEvent event) {
        Object detached = Hibernate.unproxy(event.getOriginal());
        if (snapshots.hasModifiedCopy(detached, event.getSession())) {
            throw overwrite(detached);
        }
    }

    /** A merge saves the current state of a detached entity. */
    private static void afterMerge(EntitySnapshots snapshots, MergeEvent event) {
        Object detached = Hibernate.unproxy(event.getOriginal());
        Object managed = Hibernate.unproxy(event.getResult());
        EntityEntry entry = event.getSession().getPersistenceContext().getEntry(managed);
        if (snapshots.isOutdated(detached)
                || (entry != null && managed != detached && snapshots.onlyReverts(detached, entry.getLoadedState()))) {
            throw overwrite(detached);
        }
        snapshots.merged(detached, managed);
    }

    private static IllegalTransactionStateException overwrite(Object detached) {
        return new IllegalTransactionStateException(
                "Saving this " + detached.getClass().getSimpleName()
                        + " would overwrite a change that was made to its row since it was loaded. Add @Transactional"
                        + " to the @DistributedTransactional method, so that all of its work shares one persistence"
                        + " context.");
    }

    @FunctionalInterface
    private interface Merges extends MergeEventListener {

        void onWatchedMerge(EntitySnapshots snapshots, MergeEvent event);

        @Override
        default void onMerge(MergeEvent event) {
            EntitySnapshots snapshots = WATCHED.get();
            if (snapshots != null && Hibernate.isInitialized(event.getOriginal())) {
                onWatchedMerge(snapshots, event);
            }
        }

        @Override
        default void onMerge(MergeEvent event, MergeContext copiedAlready) {
            onMerge(event);
        }
    }

    @Override
    public TransactionContext.Scope watchEntities(TransactionContext context, @Nullable Object resource) {
        EntitySnapshots before = WATCHED.get();
        EntitySnapshots snapshots = new EntitySnapshots();
        SessionImplementor session = sessionOf(resource);
        if (session != null && listening) {
            for (var managed : session.getPersistenceContext().reentrantSafeEntityEntries()) {
                Object[] loaded = managed.getValue().getLoadedState();
                if (loaded != null) {
                    snapshots.recordLoaded(managed.getKey(), managed.getValue().getPersister(), loaded);
                }
            }
        }
        WATCHED.set(snapshots);
        return () -> {
            WATCHED.set(before);
            Optional<String> unsaved = snapshots.firstUnsavedChange();
            unsaved.ifPresent(change -> ContextState.of(context).abort(unsaved(change)));
            if (session != null && (unsaved.isPresent() || snapshots.affects(session))) {
                clearUnlessCommitted(context, resource);
            }
            if (session != null && !context.isRollbackOnly()) {
                refresh(session, snapshots.copies(), context);
            }
        };
    }

    /** The request continues with its own entities, and would otherwise read and save their earlier state. */
    private static void refresh(SessionImplementor session, EntityCopies copies, TransactionContext context) {
        try {
            copies.refresh(session);
        } catch (RuntimeException e) {
            ContextState.of(context)
                    .abort("The request's entities could not be refreshed. Add @Transactional to the method. Cause: "
                            + e);
        } finally {
            session.getJdbcCoordinator().getLogicalConnection().manualDisconnect();
        }
    }

    private static String unsaved(String change) {
        return change + " was modified outside a local transaction and never saved. @DistributedTransactional has no"
                + " persistence context: call save(), or add @Transactional to the method. If the change is"
                + " not meant to be saved, set assent.participant.check-unsaved-entities=false";
    }
}
