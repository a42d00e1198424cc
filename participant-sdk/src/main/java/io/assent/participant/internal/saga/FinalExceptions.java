package io.assent.participant.internal.saga;

import io.assent.participant.saga.SagaRejectedException;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The exception types in a saga method's {@code finalFor}. */
record FinalExceptions(List<Class<? extends Throwable>> types) {

    static final FinalExceptions NONE = new FinalExceptions(List.of());

    boolean include(Class<?> thrown) {
        return types.stream().anyMatch(type -> type.isAssignableFrom(thrown));
    }

    /** Returns the exception for a repeated call. It has the original type only if that would lose no field. */
    Throwable recreate(RejectedOutcome stored) {
        return copyOf(stored)
                .filter(copy -> Objects.equals(copy.getMessage(), stored.message()))
                .orElseGet(() -> new SagaRejectedException(stored.type(), stored.message()));
    }

    private Optional<Throwable> copyOf(RejectedOutcome stored) {
        try {
            Class<?> type = ClassUtils.forName(stored.type(), ClassUtils.getDefaultClassLoader());
            if (!include(type) || hasOwnFields(type)) {
                return Optional.empty();
            }
            boolean takesMessage = Stream.of(type.getDeclaredConstructors())
                    .anyMatch(each -> List.of(each.getParameterTypes()).equals(List.of(String.class)));
            Object copy = takesMessage
                    ? ReflectionUtils.accessibleConstructor(type, String.class).newInstance(stored.message())
                    : ReflectionUtils.accessibleConstructor(type).newInstance();
            return Optional.of((Throwable) copy);
        } catch (ReflectiveOperationException | InaccessibleObjectException e) {
            return Optional.empty(); // This release lacks the class, or the class lacks both constructors.
        }
    }

    private static boolean hasOwnFields(Class<?> type) {
        return Stream.<Class<?>>iterate(type, each -> each != Throwable.class, Class::getSuperclass)
                .flatMap(each -> Stream.of(each.getDeclaredFields()))
                .anyMatch(field -> !Modifier.isStatic(field.getModifiers()));
    }
}
