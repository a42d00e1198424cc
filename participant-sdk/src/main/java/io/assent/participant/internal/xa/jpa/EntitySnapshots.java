package io.assent.participant.internal.xa.jpa;

import java.util.Arrays;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.CollectionType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * The last saved state of the entities that one {@code @DistributedTransactional} method has seen. Each local
 * transaction in such a method has its own session, so Hibernate does not notice a change made between them.
 *
 * <p>An entity is <i>known</i> once a session has loaded or saved it. It is <i>watched</i> while it has a snapshot.
 *
 * <p>{@link SnapshotListeners} report each load, write and merge. The snapshots answer two questions. At a merge: would
 * the entity overwrite a newer state of its row? At the method's end: does an entity have an unsaved change?
 */
@SuppressWarnings("ReferenceEquality")
final class EntitySnapshots {

    /** Entities beyond this number are not watched, so that a batch job's memory stays bounded. */
    static final int LIMIT = 10_000;

    /** The values of an entity's properties. A collection is stored as a {@link CollectionSnapshot}. */
    private record Snapshot(EntityPersister persister, List<@Nullable Object> values) {}

    /** The entities that a session has loaded or saved during the method. */
    private final Set<Object> known = Collections.newSetFromMap(new IdentityHashMap<>());

    /** The watched entities. The other known ones are immutable, deleted, evicted, or were new when merged. */
    private final IdentityHashMap<Object, Snapshot> snapshots = new IdentityHashMap<>();

    /** The watched entities that the application has saved with a merge. */
    private final Set<Object> everMerged = Collections.newSetFromMap(new IdentityHashMap<>());

    private final EntityCopies copies = new EntityCopies();

    /** The session factory that was last passed to {@link #ignore}, or null. */
    private @Nullable Object ignoredFactory;

    EntityCopies copies() {
        return copies;
    }

    /** Stops watching the entities of this session factory. */
    void ignore(Object factory) {
        ignoredFactory = factory;
        copies.ignore(factory);
        known.removeIf(entity -> {
            Snapshot snapshot = snapshots.get(entity);
            return snapshot != null && snapshot.persister().getFactory() == factory;
        });
        snapshots.keySet().retainAll(known);
    }

    /** Returns whether a session has loaded or saved the entity, even if it is no longer watched. */
    boolean contains(Object entity) {
        return known.contains(entity);
    }

    /** Records the state that the database has now. */
    void record(Object entity, EntityPersister persister, @Nullable Object[] values) {
        record(entity, persister, values, /* collectionsSaved= */ true);
    }

    /** Records the state in which an entity was loaded earlier. Changes to its collections have not been saved. */
    void recordLoaded(Object entity, EntityPersister persister, @Nullable Object[] values) {
        record(entity, persister, values, /* collectionsSaved= */ false);
    }

    private void record(Object entity, EntityPersister persister, @Nullable Object[] values, boolean collectionsSaved) {
        if (persister.getFactory() == ignoredFactory) {
            return;
        }
        if (!contains(entity)) {
            if (known.size() >= LIMIT) {
                return;
            }
            copies.add(entity, persister, persister.getIdentifierMapping().getIdentifier(entity));
        }
        Snapshot snapshot = snapshotOf(persister, values, collectionsSaved);
        known.add(entity);
        if (persister.isMutable()) {
            snapshots.put(entity, snapshot);
        }
    }

    /** Copies the values, so that a later change to a mutable one does not reach the snapshot. */
    private static Snapshot snapshotOf(EntityPersister persister, @Nullable Object[] values, boolean collectionsSaved) {
        Type[] types = persister.getPropertyTypes();
        @Nullable Object[] copy = new Object[values.length];
        for (int i = 0; i < values.length; i++) {
            Object value = values[i];
            if (types[i] instanceof CollectionType type) {
                copy[i] = CollectionSnapshot.of(descriptor(persister, type), value, collectionsSaved);
            } else {
                boolean fetched = value != LazyPropertyInitializer.UNFETCHED_PROPERTY;
                copy[i] = fetched ? types[i].deepCopy(value, persister.getFactory()) : value;
            }
        }
        return new Snapshot(persister, Arrays.asList(copy));
    }

    /** Returns whether saving the entity would overwrite a change that was made through another instance. */
    boolean isOutdated(Object entity) {
        Snapshot snapshot = snapshots.get(entity);
        return (snapshot != null && hasOutdatedCollection(entity, snapshot.persister()))
                || copies.isOutdated(entity, EntityCopies.COLUMNS);
    }

    private boolean hasOutdatedCollection(Object entity, EntityPersister persister) {
        Type[] types = persister.getPropertyTypes();
        for (int i = 0; i < types.length; i++) {
            if (types[i] instanceof CollectionType type
                    && copies.isOutdated(entity, type.getRole())
                    && Hibernate.isInitialized(persister.getValue(entity, i))
                    && isWrittenWithOwner(descriptor(persister, type))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns whether saving the collection's owner also writes the collection. The inverse side of an association
     * writes nothing, unless orphan removal deletes the elements that it lacks.
     */
    private static boolean isWrittenWithOwner(CollectionPersister collection) {
        return !collection.isInverse() || collection.hasOrphanDelete();
    }

    /**
     * Returns whether saving an unmodified entity would undo a change to its row, such as that of a bulk query.
     *
     * @param stored the current state of the row, or null if it is unknown
     */
    boolean savingWouldRevertRow(Object entity, @Nullable Object @Nullable [] stored) {
        Snapshot snapshot = snapshots.get(entity);
        if (snapshot == null || stored == null) {
            return false;
        }
        // A merge renews the snapshot. After a merge, even a modified entity can therefore equal its snapshot.
        boolean unmodified = !everMerged.contains(entity) && changedProperty(entity, snapshot) == null;
        return unmodified && rowDiffersFrom(snapshot, stored);
    }

    private static boolean rowDiffersFrom(Snapshot snapshot, @Nullable Object[] stored) {
        Type[] types = snapshot.persister().getPropertyTypes();
        for (int i = 0; i < types.length; i++) {
            Object before = snapshot.values().get(i);
            if (isComparable(stored[i])
                    && snapshot.persister().getPropertyUpdateability()[i]
                    && before != LazyPropertyInitializer.UNFETCHED_PROPERTY
                    && !types[i].isSame(stored[i], before)) {
                return true;
            }
        }
        return false;
    }

    /** Only simple values are compared with their row. A time is not, because the database may have rounded it. */
    private static boolean isComparable(@Nullable Object value) {
        return value instanceof Number || value instanceof String || value instanceof Boolean || value instanceof Enum;
    }

    /** Returns whether the session has another instance of the entity's row, with a change that is not flushed yet. */
    boolean hasModifiedCopy(Object entity, SessionImplementor session) {
        Snapshot snapshot = snapshots.get(entity);
        if (snapshot == null) {
            return false;
        }
        Object id = snapshot.persister().getIdentifierMapping().getIdentifier(entity);
        if (id == null) {
            return false;
        }
        Object managed = session.getPersistenceContext().getEntity(session.generateEntityKey(id, snapshot.persister()));
        Snapshot managedSnapshot = snapshots.get(managed);
        if (managed == entity || managedSnapshot == null) {
            return false;
        }
        boolean changesCameFromEntity = copies.isMergedFrom(managed, entity);
        return !changesCameFromEntity && changedProperty(managed, managedSnapshot) != null;
    }

    /** Returns whether the session has an entity that was saved with a merge, or whose row has been updated. */
    boolean affects(SessionImplementor session) {
        return Arrays.stream(session.getPersistenceContext().reentrantSafeEntityEntries())
                .map(Map.Entry::getKey)
                .anyMatch(entity -> everMerged.contains(entity) || copies.isUpdated(entity));
    }

    /** Records that the current state of a detached or new entity has been saved. */
    void merged(Object entity, Object managed) {
        copies.merged(entity, managed);
        Snapshot snapshot = snapshots.get(entity);
        if (snapshot != null) {
            everMerged.add(entity);
            record(entity, snapshot.persister(), snapshot.persister().getValues(entity));
        } else {
            release(entity); // It has no snapshot to renew, for example because it is new, but now counts as known.
        }
    }

    /**
     * Stops watching an entity, but records it as known. An unknown entity that has been added to a collection would be
     * reported as never saved.
     */
    void release(Object entity) {
        snapshots.remove(entity);
        if (known.size() < LIMIT) {
            known.add(entity);
        }
    }

    /** Returns the entity and property of a change that has not been saved, if there is one. */
    Optional<String> firstUnsavedChange() {
        for (Map.Entry<Object, Snapshot> entry : snapshots.entrySet()) {
            String property = changedProperty(entry.getKey(), entry.getValue());
            if (property != null) {
                return Optional.of(entry.getKey().getClass().getSimpleName() + "." + property);
            }
        }
        return Optional.empty();
    }

    /** Returns the name of the first property that differs from the snapshot, or null. */
    private @Nullable String changedProperty(Object entity, Snapshot snapshot) {
        EntityPersister persister = snapshot.persister();
        @Nullable Object[] current = persister.getValues(entity);
        Type[] types = persister.getPropertyTypes();
        for (int i = 0; i < current.length; i++) {
            Object before = snapshot.values().get(i);
            boolean changed = before instanceof CollectionSnapshot collection
                    ? collection.hasUnsavedChange(current[i], copies::isUntouched, this::isUnknown)
                    : isSetByApplication(persister, i) && isKnownToDiffer(types[i], before, current[i]);
            if (changed) {
                return persister.getPropertyNames()[i];
            }
        }
        return null;
    }

    /**
     * Returns whether Hibernate would store the application's value of the property. That excludes the version
     * property, which Hibernate sets itself.
     */
    private static boolean isSetByApplication(EntityPersister persister, int property) {
        return persister.getPropertyUpdateability()[property]
                && !(persister.isVersioned() && property == persister.getVersionPropertyIndex());
    }

    /** Compares a property with its snapshot, unless the property was lazy and had not been fetched. */
    private static boolean isKnownToDiffer(Type type, @Nullable Object before, @Nullable Object current) {
        if (before == LazyPropertyInitializer.UNFETCHED_PROPERTY) {
            return false;
        }
        return type.isEntityType() ? unproxied(before) != unproxied(current) : !type.isSame(before, current);
    }

    private static @Nullable Object unproxied(@Nullable Object entity) {
        return entity != null && Hibernate.isInitialized(entity) ? Hibernate.unproxy(entity) : entity;
    }

    private static CollectionPersister descriptor(EntityPersister owner, CollectionType type) {
        return owner.getFactory().getMappingMetamodel().getCollectionDescriptor(type.getRole());
    }

    /** Returns whether no session has loaded or saved the entity. Beyond the {@link #LIMIT}, that cannot be known. */
    private boolean isUnknown(Object entity) {
        return known.size() < LIMIT && Hibernate.isInitialized(entity) && !contains(Hibernate.unproxy(entity));
    }
}
