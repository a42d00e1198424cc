package io.assent.participant.internal.value;

import java.lang.annotation.Annotation;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.SpringBootVersion;
import org.springframework.util.ClassUtils;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.module.SimpleModule;

/**
 * Rejects Jackson 2's {@code @JsonSerialize} on Spring Boot 3.5, where applications expect it to apply. Jackson 3
 * ignores it, so a field that it encrypts would be stored in plain text, and reading it back would not reveal that.
 */
final class Jackson2Serializers extends SimpleModule {

    private static final String ANNOTATION = "com.fasterxml.jackson.databind.annotation.JsonSerialize";

    @Override
    public void setupModule(SetupContext context) {
        ClassLoader loader = getClass().getClassLoader();
        if (!SpringBootVersion.getVersion().startsWith("3.") || !ClassUtils.isPresent(ANNOTATION, loader)) {
            return;
        }
        Class<? extends Annotation> ignored =
                ClassUtils.resolveClassName(ANNOTATION, loader).asSubclass(Annotation.class);
        context.insertAnnotationIntrospector(new NopAnnotationIntrospector() {
            @Override
            public @Nullable Object findSerializer(MapperConfig<?> config, Annotated element) {
                if (element.hasAnnotation(ignored) && !element.hasAnnotation(JsonSerialize.class)) {
                    throw new IllegalArgumentException("Jackson 2's @JsonSerialize on " + element.getName()
                            + " has no effect on stored values. Add @" + JsonSerialize.class.getName());
                }
                return null;
            }
        });
    }
}
