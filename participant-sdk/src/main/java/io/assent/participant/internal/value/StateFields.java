package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.beans.PropertyDescriptor;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Selects the fields that hold the state of a value. {@link DeepComparison} compares them, and {@link FieldDigest} hashes
 * them.
 */
final class StateFields {

    private StateFields() {}

    /** Returns the instance fields that are neither transient nor ignored by Jackson, made accessible. */
    static List<Field> of(Class<?> type) {
        List<Field> fields = new ArrayList<>();
        ReflectionUtils.doWithFields(type, fields::add, field -> isState(field, type));
        fields.forEach(ReflectionUtils::makeAccessible);
        return fields;
    }

    /** Returns whether the field, its getter or its setter is declared as {@code WRITE_ONLY}. */
    static boolean isWriteOnly(Field field) {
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
        return !isIgnoredByJackson(field, type);
    }

    private static boolean isIgnoredByJackson(Field field, Class<?> type) {
        JsonIgnoreProperties ignored = AnnotationUtils.findAnnotation(type, JsonIgnoreProperties.class);
        PropertyDescriptor property = BeanUtils.getPropertyDescriptor(type, field.getName());
        Method getter = property == null ? null : property.getReadMethod();
        return field.isAnnotationPresent(JsonIgnore.class)
                || (getter != null && AnnotationUtils.findAnnotation(getter, JsonIgnore.class) != null)
                || (ignored != null && List.of(ignored.value()).contains(field.getName()));
    }

    /**
     * Returns whether the SDK may read the fields of a class. The JDK's classes count as closed even if the JVM opens
     * them, because their fields hold caches.
     */
    static boolean isOpen(Class<?> type) {
        return !type.getName().startsWith("java.")
                && type.getModule().isOpen(type.getPackageName(), StateFields.class.getModule());
    }
}
