package io.assent.participant.internal.value;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;

/** Reads Jackson's annotations for the SDK's mappers, and disregards two settings that would lose stored data. */
class StoredValueIntrospector extends JacksonAnnotationIntrospector {

    /** Disregards {@code ignoreUnknown}, which would hide a renamed property from {@link LostProperties}. */
    @Override
    public JsonIgnoreProperties.Value findPropertyIgnoralByName(MapperConfig<?> config, Annotated element) {
        return super.findPropertyIgnoralByName(config, element).withoutIgnoreUnknown();
    }

    /** Disregards {@code READ_ONLY}. It protects IDs and versions from HTTP clients, but a compensation needs them. */
    @Override
    public JsonProperty.@Nullable Access findPropertyAccess(MapperConfig<?> config, Annotated element) {
        JsonProperty.Access declared = super.findPropertyAccess(config, element);
        return declared == JsonProperty.Access.READ_ONLY ? JsonProperty.Access.AUTO : declared;
    }
}
