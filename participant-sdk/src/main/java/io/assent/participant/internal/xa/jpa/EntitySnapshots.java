package io.assent.participant.internal.xa.jpa;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.persister.entity.EntityPersister;
import org.hibernate.type.CollectionType;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * The last saved state of the entities that one {@code @DistributedTransactional} method has seen. Each local
 * transaction in such a method has its own session, so Hibernate does not notice a change made between them.
 */
final class EntitySnapshots {

    /** Entities beyond this number are not watched, so that a batch job's memory stays bounded. */
    static final int LIMIT = 10_000;

    private record Snapshot(EntityPersister persister, List<@Nullable Object> values) {}

    /**
     * A collection property.
     *
     * @param instance the collection that the entity held
     * @param saved its elements if it had changes when they were saved, otherwise null
     */
    private record Elements(
            @Nullable Object instance, @Nullable List<Object> saved) {}

    /** An entity without a snapshot has been saved or deleted, and its later changes do not matter. */
    private final IdentityHashMap<Object, @Nullable Snapshot> snapshots = new IdentityHashMap<>();

    private final Set<Object> everMerged = Collections.newSetFromMap(new IdentityHashMap<>());
    private final EntityCopies copies = new EntityCopies();
    private @Nullable Object ignoredFactory;

    EntityCopies copies() {
        return copies;
    }

    /** Stops watching the entities of this session factory. */
    void ignore(Object factory) {
        ignoredFactory = factory;
        copies.ignore(factory);
        snapshots
                .values()
                .removeIf(snapshot -> snapshot != null && snapshot.persister().getFactory() == factory);
    }

    boolean contains(Object entity) {
        return snapshots.containsKey(entity);
    }

    /** Records the state that the database has now. */
    void record(Object entity, EntityPersister persister, @Nullable Object[] values) {
        record(entity, persister, values, true);
    }

    /** Records the state in which an entity was loaded earlier. Changes to its collections have not been saved. */
    void recordLoaded(Object entity, EntityPersister persister, @Nullable Object[] values) {
        record(entity, persister, values, false);
    }

    private void record(Object entity, EntityPersister persister, @Nullable Object[] values, boolean saved) {
        if (persister.getFactory() == ignoredFactory || (snapshots.size() >= LIMIT && !contains(entity))) {
            return;
        }
        if (!contains(entity)) {
            copies.add(entity, persister, persister.getIdentifierMapping().getIdentifier(entity));
        }
        Type[] types = persister.getPropertyTypes();
        @Nullable Object[] copy = new Object[values.length];
        for (int i = 0; i < values.length; i++) {
            Object value = values[i];
            if (types[i] instanceof CollectionType type) {
                CollectionPersister collection = descriptor(persister, type);
                copy[i] = new Elements(
                        value, saved && !isClean(value, collection) ? copyOfElements(value, collection) : null);
            } else {
                boolean fetched = value != LazyPropertyInitializer.UNFETCHED_PROPERTY;
                copy[i] = fetched ? types[i].deepCopy(value, persister.getFactory()) : value;
            }
        }
        snapshots.put(entity, persister.isMutable() ? new Snapshot(persister, Arrays.asList(copy)) : null);
    }

    /** Returns whether saving the entity would overwrite a change that was made through another instance. */
    boolean isOutdated(Object entity) {
        Snapshot snapshot = snapshots.get(entity);
        if (snapshot != null) {
            Type[] types = snapshot.persister().getPropertyTypes();
            for (int i = 0; i < types.length; i++) {
                if (types[i] instanceof CollectionType type
                        && copies.isOutdated(entity, type.getRole())
                        && Hibernate.isInitialized(snapshot.persister().getValue(entity, i))) {
                    CollectionPersister collection = descriptor(snapshot.persister(), type);
                    if (!collection.isInverse() || collection.hasOrphanDelete()) {
                        return true;
                    }
                }
            }
        }
        return copies.isOutdated(entity, EntityCopies.COLUMNS);
    }

    /**
     * Returns whether saving an unmodified entity would undo a change to its row, such as that of a bulk query. Times are
     * not compared, because the database may have rounded them.
     *
     * @param stored the current state of the row, or null if it is unknown
     */
    boolean onlyReverts(Object entity, @Nullable Object @Nullable [] stored) {
        Snapshot snapshot = snapshots.get(entity);
        if (snapshot == null
                || stored == null
                || everMerged.contains(entity)
                || changedProperty(entity, snapshot) != null) {
            return false;
        }
        Type[] types = snapshot.persister().getPropertyTypes();
        for (int i = 0; i < types.length; i++) {
            Object value = stored[i];
            boolean comparable = value instanceof Number
                    || value instanceof String
                    || value instanceof Boolean
                    || value instanceof Enum;
            if (comparable
                    && snapshot.persister().getPropertyUpdateability()[i]
                    && snapshot.values().get(i) != LazyPropertyInitializer.UNFETCHED_PROPERTY
                    && !types[i].isSame(value, snapshot.values().get(i))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the session has another instance of the entity's row, with a change that is not flushed yet. */
    boolean hasModifiedCopy(Object entity, SessionImplementor session) {
        Snapshot own = snapshots.get(entity);
        Object id = own == null ? null : own.persister().getIdentifierMapping().getIdentifier(entity);
        if (own == null || id == null) {
            return false;
        }
        Object managed = session.getPersistenceContext().getEntity(session.generateEntityKey(id, own.persister()));
        Snapshot loaded = snapshots.get(managed);
        return managed != entity
                && loaded != null
                && !copies.isMergedFrom(managed, entity)
                && changedProperty(managed, loaded) != null;
    }

    /** Returns whether an entity of the session has been saved, or its row has been changed through another instance. */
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
            release(entity);
        }
    }

    /** Stops watching an entity. */
    void release(Object entity) {
        if (snapshots.size() < LIMIT || contains(entity)) {
            snapshots.put(entity, null);
        }
    }

    /** Returns the entity and property of a change that has not been saved, if there is one. */
    Optional<String> firstUnsavedChange() {
        for (Map.Entry<Object, @Nullable Snapshot> entry : snapshots.entrySet()) {
            Snapshot snapshot = entry.getValue();
            String property = snapshot == null ? null : changedProperty(entry.getKey(), snapshot);
            if (property != null) {
                return Optional.of(entry.getKey().getClass().getSimpleName() + "." + property);
            }
        }
        return Optional.empty();
    }

    private @Nullable String changedProperty(Object entity, Snapshot snapshot) {
        EntityPersister persister = snapshot.persister();
        @Nullable Object[] current = persister.getValues(entity);
        Type[] types = persister.getPropertyTypes();
        for (int i = 0; i < current.length; i++) {
            Object before = snapshot.values().get(i);
            boolean changed = before instanceof Elements elements
                    ? hasChanged(elements, current[i], descriptor(persister, (CollectionType) types[i]))
                    : persister.getPropertyUpdateability()[i]
                            && !(persister.isVersioned() && i == persister.getVersionPropertyIndex())
                            && before != LazyPropertyInitializer.UNFETCHED_PROPERTY
                            && !isSame(types[i], before, current[i]);
            if (changed) {
                return persister.getPropertyNames()[i];
            }
        }
        return null;
    }

    private static boolean isSame(Type type, @Nullable Object before, @Nullable Object current) {
        return type.isEntityType() ? target(before) == target(current) : type.isSame(before, current);
    }

    private static @Nullable Object target(@Nullable Object entity) {
        return entity != null && Hibernate.isInitialized(entity) ? Hibernate.unproxy(entity) : entity;
    }

    private static CollectionPersister descriptor(EntityPersister owner, CollectionType type) {
        return owner.getFactory().getMappingMetamodel().getCollectionDescriptor(type.getRole());
    }

    private boolean hasChanged(Elements before, @Nullable Object current, CollectionPersister collection) {
        if (isClean(current, collection) || before.instance() == LazyPropertyInitializer.UNFETCHED_PROPERTY) {
            return false;
        }
        List<Object> elements = elements(current);
        if (collection.hasOrphanDelete() && hasOrphan(current, elements)) {
            return true;
        }
        // The other side owns an inverse collection. Only an element that was never saved would be lost.
        return collection.isInverse()
                ? snapshots.size() < LIMIT
                        && elements.stream()
                                .anyMatch(element -> Hibernate.isInitialized(element)
                                        && !contains(Hibernate.unproxy(element))
                                        && !wasLoadedIn(current, element))
                : !areSame(elements, before.saved(), collection) && !(current == null && before.instance() == null);
    }

    private static boolean wasLoadedIn(@Nullable Object collection, Object element) {
        return collection instanceof PersistentCollection<?> persistent
                && elements(persistent.getStoredSnapshot()).stream().anyMatch(loaded -> loaded == element);
    }

    private boolean hasOrphan(@Nullable Object current, List<Object> elements) {
        return current instanceof PersistentCollection<?> persistent
                && elements(persistent.getStoredSnapshot()).stream()
                        .anyMatch(loaded -> copies.isUntouched(loaded) && !elements.contains(loaded));
    }

    /** Editing an embeddable does not mark its collection as dirty. */
    private static boolean isClean(@Nullable Object value, CollectionPersister collection) {
        if (!(value instanceof PersistentCollection<?> persistent)) {
            return false;
        }
        return !persistent.wasInitialized()
                || (!persistent.isDirty()
                        && (!elementType(collection).isComponentType()
                                || persistent.getStoredSnapshot() == null
                                || areSame(elements(value), elements(persistent.getStoredSnapshot()), collection)));
    }

    @SuppressWarnings("removal") // The mapping model has no replacement for copying and comparing values.
    private static Type elementType(CollectionPersister collection) {
        return collection.getElementType();
    }

    private static List<Object> copyOfElements(@Nullable Object value, CollectionPersister collection) {
        Type type = elementType(collection);
        return type.isComponentType()
                ? elements(value).stream()
                        .map(each -> type.deepCopy(each, collection.getFactory()))
                        .toList()
                : elements(value);
    }

    private static boolean areSame(List<Object> current, @Nullable List<Object> saved, CollectionPersister collection) {
        Type type = elementType(collection);
        if (saved == null || !type.isComponentType()) {
            return current.equals(saved);
        }
        List<Object> unmatched = new ArrayList<>(saved);
        for (Object element : current) {
            int index = 0;
            while (index < unmatched.size() && !type.isSame(element, unmatched.get(index))) {
                index++;
            }
            if (index == unmatched.size()) {
                return false;
            }
            unmatched.remove(index);
        }
        return unmatched.isEmpty();
    }

    private static List<Object> elements(@Nullable Object collection) {
        return switch (collection) {
            case Collection<?> elements -> new ArrayList<>(elements);
            case Map<?, ?> entries -> new ArrayList<>(entries.values());
            case null, default -> List.of();
        };
    }
}
