package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonFormat;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.json.JsonMapper;

/**
 * Writes times as numbers where {@code @JsonFormat} declares a pattern, which can drop a part of them. Jackson reads
 * that form whatever the pattern, so the ordinary mapper of every release can read the result.
 */
final class ExactTimeMapper {

    static final JsonMapper INSTANCE = JsonCodec.newMapper()
            .rebuild()
            .annotationIntrospector(new NoPatterns())
            .build();

    private ExactTimeMapper() {}

    private static final class NoPatterns extends StoredValueIntrospector {

        @Override
        public JsonFormat.@Nullable Value findFormat(MapperConfig<?> config, Annotated element) {
            JsonFormat.Value declared = super.findFormat(config, element);
            return declared != null && declared.hasPattern()
                    ? JsonFormat.Value.forShape(JsonFormat.Shape.NUMBER)
                    : declared;
        }
    }
}
