package io.assent.participant.internal.value;

import java.lang.reflect.Field;
import java.sql.Timestamp;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.SortedSet;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import tools.jackson.databind.JsonNode;

/**
 * Compares a value with the copy that was read back from its JSON, to detect data that storing it would lose. It
 * compares field by field, and includes the classes. The application's {@code equals} methods are not trusted, because
 * they often ignore fields. A list, set or map may change its implementation. An instance serves one comparison.
 */
@SuppressWarnings("ReferenceEquality")
public final class DeepComparison {

    /**
     * Maps each value to its copy while the two are being compared or once they have proved equal. This ends the
     * recursion in a cyclic structure.
     */
    private final IdentityHashMap<Object, Object> assumedEqual = new IdentityHashMap<>();

    /** Selects the pairs of a value and its copy that count as equal without a comparison. */
    private final BiPredicate<Object, Object> tolerated;

    private final Predicate<Field> ignored;

    /** Creates a comparison that also accepts the pairs of a value and its copy that the predicate selects. */
    public DeepComparison(BiPredicate<Object, Object> tolerated) {
        this(tolerated, field -> false);
    }

    private DeepComparison(BiPredicate<Object, Object> tolerated, Predicate<Field> ignored) {
        this.tolerated = tolerated;
        this.ignored = ignored;
    }

    /** Creates a comparison that tolerates no difference. */
    static DeepComparison exact() {
        return new DeepComparison((value, copy) -> false);
    }

    /** Creates a comparison that accepts any copy, unless only one of the two is null. */
    static DeepComparison lenient() {
        return new DeepComparison((value, copy) -> true);
    }

    /** Creates a comparison that also ignores the properties that are declared as write-only. */
    static DeepComparison withoutWriteOnly(BiPredicate<Object, Object> tolerated) {
        return new DeepComparison(tolerated, StateFields::isWriteOnly);
    }

    /** Describes the first difference, without the values themselves. */
    public Optional<String> findDifference(@Nullable Object value, @Nullable Object copy, Class<?> declared) {
        return compare("value", value, copy, declared);
    }

    private Optional<String> compare(String path, @Nullable Object value, @Nullable Object copy, Class<?> declared) {
        if (value == null || copy == null) {
            return changedUnless(value == copy, path);
        }
        if (value == copy || tolerated.test(value, copy)) {
            return Optional.empty();
        }
        boolean alreadyVisited = assumedEqual.put(value, copy) == copy;
        if (alreadyVisited) {
            return Optional.empty();
        }
        Optional<String> difference = compareContent(path, value, copy, declared);
        if (difference.isPresent()) {
            // A search for a set's element continues after a difference, and may compare the same pair again.
            assumedEqual.remove(value);
        }
        return difference;
    }

    /** Also compares the fields of a map or a collection, because the application's subclass may have its own. */
    private Optional<String> compareContent(String path, Object value, Object copy, Class<?> declared) {
        if (value instanceof Map<?, ?> map && copy instanceof Map<?, ?> other) {
            return compareElements(path, map.keySet(), other.keySet())
                    .or(() -> compareMapValues(path, map, other))
                    .or(() -> compareFields(path, value, copy));
        }
        if (value instanceof Collection<?> elements
                && copy instanceof Collection<?> others
                && canStandFor(others, elements, declared)) {
            return compareElements(path, elements, others).or(() -> compareFields(path, value, copy));
        }
        if (value instanceof Timestamp loaded && copy instanceof Date date) {
            // JPA loads a Timestamp into a Date field, whose copy is a plain Date.
            return changedUnless(loaded.toInstant().equals(date.toInstant()), path);
        }
        if (value.getClass() != copy.getClass()) {
            return Optional.of(path + " is a " + value.getClass().getName() + ", but would be read back as a "
                    + copy.getClass().getName());
        }
        return compareSameClass(path, value, copy);
    }

    private Optional<String> compareMapValues(String path, Map<?, ?> map, Map<?, ?> copy) {
        return first(map.entrySet().stream()
                .map(entry -> compare(path + "[]", entry.getValue(), copy.get(entry.getKey()), Object.class)));
    }

    /**
     * Returns whether the copy is an acceptable kind of collection. A set may become a list, or the reverse, only if
     * the declared type is a collection type, as opposed to a general type such as {@code Object}.
     */
    private static boolean canStandFor(Collection<?> copy, Collection<?> value, Class<?> declared) {
        return Iterable.class.isAssignableFrom(declared) || (value instanceof Set) == (copy instanceof Set);
    }

    private Optional<String> compareSameClass(String path, Object value, Object copy) {
        if (value instanceof Optional<?> optional) {
            return compare(path, optional.orElse(null), ((Optional<?>) copy).orElse(null), Object.class);
        }
        if (value instanceof Object[] array) {
            return compareElements(path, Arrays.asList(array), Arrays.asList((Object[]) copy));
        }
        if (value instanceof Enum || value.getClass().isArray()) {
            return changedUnless(Objects.deepEquals(value, copy), path);
        }
        if (value instanceof JsonNode) {
            return compareText(path, value, copy);
        }
        if (StateFields.isOpen(value.getClass())) {
            return compareFields(path, value, copy);
        }
        // The fields are closed to the SDK, as in the JDK's classes. Some of those, such as AtomicLong, do not override
        // equals either.
        return overridesEquals(value.getClass())
                ? changedUnless(value.equals(copy), path)
                : compareText(path, value, copy);
    }

    private static boolean overridesEquals(Class<?> type) {
        return ClassUtils.getMethod(type, "equals", Object.class).getDeclaringClass() != Object.class;
    }

    private static Optional<String> compareText(String path, Object value, Object copy) {
        return changedUnless(value.toString().equals(copy.toString()), path);
    }

    private Optional<String> compareElements(String path, Collection<?> elements, Collection<?> copies) {
        if (elements.size() != copies.size()) {
            return changed(path);
        }
        if (comparatorOf(elements) != comparatorOf(copies)) {
            return Optional.of(path + " would be read back without its comparator");
        }
        List<@Nullable Object> unpaired = new ArrayList<>(copies);
        for (Object element : elements) {
            // A set's copies can be in any order. In another collection, the first unpaired copy belongs to this
            // element.
            int index = copies instanceof Set ? indexOfCopy(element, unpaired) : 0;
            Object copy = unpaired.remove(index);
            Optional<String> difference = compare(path + "[]", element, copy, Object.class);
            if (difference.isPresent()) {
                return difference;
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the index of the copy of a set's element. The order of the copies can differ if the declared type is a
     * class such as {@code HashSet}. If no copy matches, it returns 0, so that the caller compares the element with the
     * first copy and reports the difference.
     */
    private int indexOfCopy(@Nullable Object element, List<@Nullable Object> copies) {
        int equal = copies.indexOf(element);
        if (equal >= 0) {
            return equal;
        }
        // The element's class may have no equals method.
        for (int index = 0; index < copies.size(); index++) {
            if (compare("", element, copies.get(index), Object.class).isEmpty()) {
                return index;
            }
        }
        return 0;
    }

    /** Returns the comparator that orders the elements, or null if they are unsorted or in their natural order. */
    private static @Nullable Object comparatorOf(Collection<?> elements) {
        Object comparator = switch (elements) {
            case SortedSet<?> set -> set.comparator();
            case PriorityQueue<?> queue -> queue.comparator();
            default -> null;
        };
        return comparator == Comparator.naturalOrder() ? null : comparator;
    }

    private Optional<String> compareFields(String path, Object value, Object copy) {
        return first(StateFields.of(copy.getClass()).stream()
                .filter(field -> field.getDeclaringClass().isInstance(value) && !ignored.test(field))
                .map(field -> compare(
                        path + "." + field.getName(),
                        ReflectionUtils.getField(field, value),
                        ReflectionUtils.getField(field, copy),
                        field.getType())));
    }

    private static Optional<String> first(Stream<Optional<String>> differences) {
        return differences.flatMap(Optional::stream).findFirst();
    }

    private static Optional<String> changedUnless(boolean same, String path) {
        return same ? Optional.empty() : changed(path);
    }

    private static Optional<String> changed(String path) {
        return Optional.of(path + " would be read back with other content");
    }
}
