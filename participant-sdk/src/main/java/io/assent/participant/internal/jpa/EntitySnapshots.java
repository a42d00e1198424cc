package io.assent.participant.internal.jpa;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.hibernate.Hibernate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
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
            copies.add(entity, persister, persister.getIdentifier(entity));
        }
        Type[] types = persister.getPropertyTypes();
        @Nullable Object[] copy = new Object[values.length];
        for (int i = 0; i < values.length; i++) {
            Object value = values[i];
            if (types[i] instanceof CollectionType) {
                copy[i] = new Elements(value, saved && !isClean(value) ? elements(value) : null);
            } else {
                boolean fetched = value != LazyPropertyInitializer.UNFETCHED_PROPERTY;
                copy[i] = fetched ? types[i].deepCopy(value, persister.getFactory()) : value;
            }
        }
        snapshots.put(entity, persister.isMutable() ? new Snapshot(persister, Arrays.asList(copy)) : null);
    }

    /** Records that the current state of a detached or new entity has been saved. */
    void merged(Object entity) {
        Snapshot snapshot = snapshots.get(entity);
        if (snapshot != null) {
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
                    ? hasChanged(elements, current[i], isInverse(persister, (CollectionType) types[i]))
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

    private static boolean isInverse(EntityPersister owner, CollectionType type) {
        return owner.getFactory()
                .getMappingMetamodel()
                .getCollectionDescriptor(type.getRole())
                .isInverse();
    }

    private boolean hasChanged(Elements before, @Nullable Object current, boolean inverse) {
        if (isClean(current) || before.instance() == LazyPropertyInitializer.UNFETCHED_PROPERTY) {
            return false;
        }
        List<Object> elements = elements(current);
        // The other side owns an inverse collection. Only an element that was never saved would be lost.
        return inverse
                ? snapshots.size() < LIMIT
                        && elements.stream()
                                .anyMatch(element -> Hibernate.isInitialized(element)
                                        && !contains(Hibernate.unproxy(element))
                                        && !wasLoadedIn(current, element))
                : !elements.equals(before.saved()) && !(current == null && before.instance() == null);
    }

    private static boolean wasLoadedIn(@Nullable Object collection, Object element) {
        return collection instanceof PersistentCollection<?> persistent
                && elements(persistent.getStoredSnapshot()).stream().anyMatch(loaded -> loaded == element);
    }

    private static boolean isClean(@Nullable Object collection) {
        return collection instanceof PersistentCollection<?> persistent
                && (!persistent.isDirty() || !persistent.wasInitialized());
    }

    private static List<Object> elements(@Nullable Object collection) {
        return switch (collection) {
            case Collection<?> elements -> new ArrayList<>(elements);
            case Map<?, ?> entries -> new ArrayList<>(entries.values());
            case null, default -> List.of();
        };
    }
}
