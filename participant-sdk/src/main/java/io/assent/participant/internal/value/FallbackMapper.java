package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts types that Jackson cannot construct without annotations: sealed interfaces, and classes whose constructor is
 * not public. It applies only after the ordinary mapper has rejected a type, so that no stored form changes.
 */
final class FallbackMapper {

    static final JsonMapper INSTANCE = JsonCodec.newMapper()
            .rebuild()
            .annotationIntrospector(new SealedInterfaces())
            .changeDefaultVisibility(visibility -> visibility.withCreatorVisibility(Visibility.ANY))
            .build();

    private FallbackMapper() {}

    /** Stores the simple name of the implementation, which Jackson looks up among the permitted ones. */
    @JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME, property = "@type")
    private static final class SealedInterfaces extends StoredValueIntrospector {

        @Override
        public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(MapperConfig<?> config, Annotated element) {
            JsonTypeInfo.Value declared = super.findPolymorphicTypeInfo(config, element);
            boolean sealed = element instanceof AnnotatedClass
                    && element.getRawType().isInterface()
                    && element.getRawType().isSealed();
            return declared == null && sealed
                    ? JsonTypeInfo.Value.from(SealedInterfaces.class.getAnnotation(JsonTypeInfo.class))
                    : declared;
        }
    }
}
