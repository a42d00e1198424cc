package io.assent.participant.internal.xa.jpa;

import jakarta.persistence.EntityNotFoundException;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.hibernate.UnresolvableObjectException;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.persister.entity.EntityPersister;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the instances that stand for the same row in one {@code @DistributedTransactional} method. Each local
 * transaction there has its own session and its own instances, so a change to one leaves the others out of date.
 *
 * <p>This class numbers the updates of each row, and remembers for each instance how many of them its state includes.
 * An update affects one <i>part</i> of an entity: either its columns or one of its collections. A part of an instance
 * is out of date if the last update of that part has a higher number.
 */
final class EntityCopies {

    /**
     * The name of the part that consists of everything but the collections. A collection's name is its Hibernate role.
     */
    static final String COLUMNS = "";

    private static final class Row {
        /** The number of the last update of each part: {@link #COLUMNS}, or the role of a collection. */
        private final Map<String, Long> lastUpdates = new HashMap<>();

        private long updates;
        private boolean deleted;
    }

    /**
     * One instance of a row.
     *
     * @param seenUpdates the number of the row's updates that the instance's state includes
     * @param mergedFrom the detached instance whose state was merged into this one, or null
     */
    private record Copy(Row row, long seenUpdates, @Nullable Object mergedFrom) {}

    private record Key(
            Object factory, String entity, @Nullable Object id) {}

    private final Map<Key, Row> rows = new HashMap<>();
    private final IdentityHashMap<Object, Copy> copies = new IdentityHashMap<>();

    /** Records an instance that has the current state of its row. At most {@link EntitySnapshots#LIMIT} are kept. */
    void add(Object entity, EntityPersister persister, @Nullable Object id) {
        if (copies.size() < EntitySnapshots.LIMIT) {
            Row row = rows.computeIfAbsent(
                    new Key(persister.getFactory(), persister.getRootEntityName(), id), key -> new Row());
            copies.put(entity, new Copy(row, row.updates, null));
        }
    }

    /** Records that the state of a detached instance has been copied to a managed one. */
    void merged(Object detached, Object managed) {
        copies.computeIfPresent(managed, (key, copy) -> new Copy(copy.row(), copy.seenUpdates(), detached));
    }

    @SuppressWarnings("ReferenceEquality")
    boolean isMergedFrom(Object managed, Object detached) {
        Copy copy = copies.get(managed);
        return copy != null && copy.mergedFrom() == detached;
    }

    /**
     * Records that a part of the row has been written from this instance. That instance is up to date, and so is a
     * detached one that was merged into it.
     */
    void updated(Object entity, String part) {
        Copy written = copies.get(entity);
        if (written != null) {
            long updates = ++written.row().updates;
            written.row().lastUpdates.put(part, updates);
            copies.put(entity, new Copy(written.row(), updates, written.mergedFrom()));
            if (written.mergedFrom() != null) {
                copies.computeIfPresent(written.mergedFrom(), (key, copy) -> new Copy(copy.row(), updates, null));
            }
        }
    }

    void deleted(Object entity) {
        rowOf(entity).ifPresent(row -> row.deleted = true);
    }

    /** Returns whether the part has been updated through another instance since this one was loaded or saved. */
    boolean isOutdated(Object entity, String part) {
        Copy copy = copies.get(entity);
        return copy != null && copy.seenUpdates() < copy.row().lastUpdates.getOrDefault(part, 0L);
    }

    /** Returns whether the entity's row is known, and has been neither updated nor deleted. */
    boolean isUntouched(Object entity) {
        return rowOf(entity).filter(row -> !row.deleted && row.updates == 0).isPresent();
    }

    boolean isUpdated(Object entity) {
        return rowOf(entity).filter(row -> row.updates > 0).isPresent();
    }

    /**
     * Updates the session of the HTTP request, which outlives the {@code @DistributedTransactional} method. It reloads
     * the entities whose rows the method has updated, and detaches those whose rows the method has deleted.
     */
    void refresh(SessionImplementor session) {
        for (var managed : session.getPersistenceContext().reentrantSafeEntityEntries()) {
            Object entity = managed.getKey();
            Row row = rowOf(entity).orElse(null);
            if (row != null && row.deleted) {
                session.detach(entity);
            } else if (isUpdated(entity)) {
                reload(session, entity);
            }
        }
    }

    /** Reloads an entity that the session still manages. */
    static void reload(SessionImplementor session, Object entity) {
        try {
            if (session.contains(entity)) {
                session.refresh(entity);
            }
        } catch (EntityNotFoundException | UnresolvableObjectException e) {
            session.detach(entity); // Its row has been deleted, or a restriction or a filter now hides it.
        }
    }

    /** Forgets the entities of a session factory. */
    @SuppressWarnings("ReferenceEquality")
    void ignore(Object factory) {
        Set<Row> ignored = rows.entrySet().stream()
                .filter(row -> row.getKey().factory() == factory)
                .map(Map.Entry::getValue)
                .collect(Collectors.toSet());
        copies.values().removeIf(copy -> ignored.contains(copy.row()));
    }

    private Optional<Row> rowOf(Object entity) {
        return Optional.ofNullable(copies.get(entity)).map(Copy::row);
    }
}
