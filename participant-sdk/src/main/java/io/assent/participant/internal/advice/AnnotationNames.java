package io.assent.participant.internal.advice;

import java.lang.reflect.AnnotatedElement;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.util.ReflectionUtils;

/** Caches which annotations occur anywhere in a class, so that each class is searched only once. */
final class AnnotationNames {

    private static final ClassValue<Set<String>> CACHE = new ClassValue<>() {
        @Override
        protected Set<String> computeValue(Class<?> type) {
            return search(type);
        }
    };

    private AnnotationNames() {}

    /**
     * Returns the qualified names of the annotations and meta-annotations of the type, its supertypes and their
     * methods.
     */
    static Set<String> in(Class<?> type) {
        return CACHE.get(type);
    }

    private static Set<String> search(Class<?> type) {
        if (type.getName().startsWith("java.")) {
            return Set.of();
        }
        Set<String> names = new HashSet<>();
        Stream.<AnnotatedElement>concat(Stream.of(type), Stream.of(ReflectionUtils.getDeclaredMethods(type)))
                .filter(element -> element.getDeclaredAnnotations().length > 0)
                .flatMap(element -> MergedAnnotations.from(element).stream())
                .forEach(found -> names.add(found.getType().getName()));
        Stream.<Class<?>>concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
                .forEach(supertype -> names.addAll(in(supertype)));
        return Set.copyOf(names);
    }
}
