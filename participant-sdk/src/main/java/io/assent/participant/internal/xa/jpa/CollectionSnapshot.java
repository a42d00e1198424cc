package io.assent.participant.internal.xa.jpa;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.hibernate.bytecode.enhance.spi.LazyPropertyInitializer;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.persister.collection.CollectionPersister;
import org.hibernate.type.Type;
import org.jspecify.annotations.Nullable;

/**
 * The last saved state of one collection property of an entity in {@link EntitySnapshots}.
 *
 * <p>Hibernate's own collection remembers the elements with which it was loaded. This record copies the elements only
 * if they differed from those when the entity was saved.
 *
 * @param instance the collection that the entity held
 * @param saved the elements that were saved, or null if no change to the collection has been saved
 */
record CollectionSnapshot(
        CollectionPersister persister,
        @Nullable Object instance,
        @Nullable List<Object> saved) {

    /**
     * Records the property's value.
     *
     * @param isSaved whether the database has received the collection's changes
     */
    static CollectionSnapshot of(CollectionPersister persister, @Nullable Object value, boolean isSaved) {
        boolean hasSavedChanges = isSaved && !isClean(value, persister);
        return new CollectionSnapshot(persister, value, hasSavedChanges ? copyOfElements(value, persister) : null);
    }

    /**
     * Returns whether the property's current value has a change that would be lost.
     *
     * @param isUntouched tests whether an entity's row has been neither updated nor deleted
     * @param isUnknown tests whether no session has loaded or saved an entity
     */
    @SuppressWarnings("ReferenceEquality")
    boolean hasUnsavedChange(@Nullable Object current, Predicate<Object> isUntouched, Predicate<Object> isUnknown) {
        if (isClean(current, persister) || instance == LazyPropertyInitializer.UNFETCHED_PROPERTY) {
            return false;
        }
        List<Object> elements = elements(current);
        List<Object> loaded = current instanceof PersistentCollection<?> persistent
                ? elements(persistent.getStoredSnapshot())
                : List.of();
        if (persister.hasOrphanDelete() && hasUndeletedOrphan(loaded, elements, isUntouched)) {
            return true;
        }
        if (persister.isInverse()) {
            // The other side owns the collection. Only an element that was never saved would be lost.
            return hasUnsavedElement(loaded, elements, isUnknown);
        }
        // The elements must equal the saved ones. If none were saved, the value counts as changed, unless the property
        // was and still is null.
        boolean isStillNull = current == null && instance == null;
        return !areSame(elements, saved, persister) && !isStillNull;
    }

    /** Returns whether an element has been removed, but its row is as before, although saving would have deleted it. */
    private static boolean hasUndeletedOrphan(
            List<Object> loaded, List<Object> current, Predicate<Object> isUntouched) {
        return loaded.stream().anyMatch(each -> isUntouched.test(each) && !current.contains(each));
    }

    /** Returns whether an element has been added that no session has loaded or saved. */
    @SuppressWarnings("ReferenceEquality")
    private static boolean hasUnsavedElement(List<Object> loaded, List<Object> current, Predicate<Object> isUnknown) {
        return current.stream()
                .filter(isUnknown)
                .anyMatch(element -> loaded.stream().noneMatch(each -> each == element));
    }

    /** Returns whether the value is one of Hibernate's collections, and unchanged since Hibernate took its snapshot. */
    private static boolean isClean(@Nullable Object value, CollectionPersister collection) {
        if (!(value instanceof PersistentCollection<?> persistent)) {
            return false;
        }
        if (!persistent.wasInitialized()) {
            return true;
        }
        return !persistent.isDirty() && !hasEditedEmbeddable(persistent, collection);
    }

    /** Editing an embeddable does not mark its collection as dirty. */
    private static boolean hasEditedEmbeddable(PersistentCollection<?> persistent, CollectionPersister collection) {
        return elementType(collection).isComponentType()
                && persistent.getStoredSnapshot() != null
                && !areSame(elements(persistent), elements(persistent.getStoredSnapshot()), collection);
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

    /**
     * Compares embeddables by their values and in any order, and all other elements as lists. Returns false if {@code
     * saved} is null.
     */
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
