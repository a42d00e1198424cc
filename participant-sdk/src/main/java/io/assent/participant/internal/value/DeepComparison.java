package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.beans.PropertyDescriptor;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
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
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import tools.jackson.databind.JsonNode;

/**
 * Compares a value with its copy from JSON, field by field and including classes. The application's {@code equals}
 * methods are not trusted, because they often ignore fields. A list, set or map may change its implementation.
 */
public final class DeepComparison {

    /** The pairs that are equal or being compared, so that a cycle ends. */
    private final IdentityHashMap<Object, Object> assumedEqual = new IdentityHashMap<>();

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

    /** Creates a comparison that also ignores the properties that are declared as write-only. */
    static DeepComparison withoutWriteOnly(BiPredicate<Object, Object> tolerated) {
        return new DeepComparison(tolerated, DeepComparison::isWriteOnly);
    }

    /** Describes the first difference, without the values themselves. */
    public Optional<String> findDifference(@Nullable Object value, @Nullable Object copy, Class<?> declared) {
        return compare("value", value, copy, declared);
    }

    private Optional<String> compare(String path, @Nullable Object value, @Nullable Object copy, Class<?> declared) {
        if (value == null || copy == null) {
            return changedUnless(value == copy, path);
        }
        if (value == copy || tolerated.test(value, copy) || assumedEqual.put(value, copy) == copy) {
            return Optional.empty();
        }
        Optional<String> difference = compareContent(path, value, copy, declared);
        difference.ifPresent(found -> assumedEqual.remove(value));
        return difference;
    }

    private Optional<String> compareContent(String path, Object value, Object copy, Class<?> declared) {
        if (value instanceof Map<?, ?> map && copy instanceof Map<?, ?> other) {
            return compareElements(path, map.keySet(), other.keySet())
                    .or(() -> first(map.entrySet().stream()
                            .map(entry ->
                                    compare(path + "[]", entry.getValue(), other.get(entry.getKey()), Object.class))))
                    .or(() -> compareFields(path, value, copy));
        }
        if (value instanceof Collection<?> elements
                && copy instanceof Collection<?> others
                && (Iterable.class.isAssignableFrom(declared) || (value instanceof Set) == (copy instanceof Set))) {
            return compareElements(path, elements, others).or(() -> compareFields(path, value, copy));
        }
        if (value instanceof Timestamp loaded && copy instanceof Date date) {
            return changedUnless(loaded.toInstant().equals(date.toInstant()), path); // JPA puts these into Date fields.
        }
        if (value.getClass() != copy.getClass()) {
            return Optional.of(path + " is a " + value.getClass().getName() + ", but would be read back as a "
                    + copy.getClass().getName());
        }
        return compareSameClass(path, value, copy);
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
        if (value instanceof JsonNode || !isOpen(value.getClass())) {
            // Some classes of the JDK, such as AtomicLong, have no equals method.
            boolean byText = value instanceof JsonNode
                    || ClassUtils.getMethod(value.getClass(), "equals", Object.class)
                                    .getDeclaringClass()
                            == Object.class;
            return changedUnless(byText ? value.toString().equals(copy.toString()) : value.equals(copy), path);
        }
        return compareFields(path, value, copy);
    }

    private Optional<String> compareElements(String path, Collection<?> elements, Collection<?> copies) {
        if (elements.size() != copies.size()) {
            return changedUnless(false, path);
        }
        if (comparatorOf(elements) != comparatorOf(copies)) {
            return Optional.of(path + " would be read back without its comparator");
        }
        List<@Nullable Object> unpaired = new ArrayList<>(copies);
        return first(elements.stream().map(element -> {
            int index = copies instanceof Set ? indexOfCopy(element, unpaired) : 0;
            return compare(path + "[]", element, unpaired.remove(index), Object.class);
        }));
    }

    /** The copy of a set keeps its order, unless a class such as HashSet is declared. */
    private int indexOfCopy(@Nullable Object element, List<@Nullable Object> copies) {
        int equal = copies.indexOf(element);
        return equal >= 0
                ? equal
                : IntStream.range(0, copies.size())
                        .filter(index -> compare("", element, copies.get(index), Object.class)
                                .isEmpty())
                        .findFirst()
                        .orElse(0);
    }

    private static @Nullable Object comparatorOf(Collection<?> elements) {
        Object comparator = switch (elements) {
            case SortedSet<?> set -> set.comparator();
            case PriorityQueue<?> queue -> queue.comparator();
            default -> null;
        };
        return comparator == Comparator.naturalOrder() ? null : comparator;
    }

    private Optional<String> compareFields(String path, Object value, Object copy) {
        return first(stateOf(copy.getClass()).stream()
                .filter(field -> field.getDeclaringClass().isInstance(value) && !ignored.test(field))
                .map(field -> compare(
                        path + "." + field.getName(),
                        ReflectionUtils.getField(field, value),
                        ReflectionUtils.getField(field, copy),
                        field.getType())));
    }

    /** Returns the fields that hold a value of this class, made accessible. */
    static List<Field> stateOf(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        ReflectionUtils.doWithFields(type, fields::add, field -> isState(field, type));
        fields.forEach(ReflectionUtils::makeAccessible);
        return fields;
    }

    private static boolean isWriteOnly(Field field) {
        PropertyDescriptor property = BeanUtils.getPropertyDescriptor(field.getDeclaringClass(), field.getName());
        return isWriteOnlyMember(field)
                || (property != null
                        && (isWriteOnlyMember(property.getReadMethod())
                                || isWriteOnlyMember(property.getWriteMethod())));
    }

    private static boolean isWriteOnlyMember(@Nullable AnnotatedElement member) {
        JsonProperty declared = member == null ? null : AnnotationUtils.findAnnotation(member, JsonProperty.class);
        return declared != null && declared.access() == JsonProperty.Access.WRITE_ONLY;
    }

    private static boolean isState(Field field, Class<?> type) {
        if (!isOpen(field.getDeclaringClass())
                || field.isSynthetic()
                || Modifier.isStatic(field.getModifiers())
                || Modifier.isTransient(field.getModifiers())) {
            return false;
        }
        JsonIgnoreProperties ignored = AnnotationUtils.findAnnotation(type, JsonIgnoreProperties.class);
        PropertyDescriptor property = BeanUtils.getPropertyDescriptor(type, field.getName());
        Method getter = property == null ? null : property.getReadMethod();
        return !field.isAnnotationPresent(JsonIgnore.class)
                && (getter == null || AnnotationUtils.findAnnotation(getter, JsonIgnore.class) == null)
                && (ignored == null || !List.of(ignored.value()).contains(field.getName()));
    }

    /** The JDK's classes count as closed even if the JVM opens them, because their fields hold caches. */
    static boolean isOpen(Class<?> type) {
        return !type.getName().startsWith("java.")
                && type.getModule().isOpen(type.getPackageName(), DeepComparison.class.getModule());
    }

    private static Optional<String> first(Stream<Optional<String>> differences) {
        return differences.flatMap(Optional::stream).findFirst();
    }

    private static Optional<String> changedUnless(boolean same, String path) {
        return same ? Optional.empty() : Optional.of(path + " would be read back with other content");
    }
}
