package io.assent.resolver;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfigurationImportSelector;
import org.springframework.core.annotation.AnnotationAttributes;
import org.springframework.core.type.AnnotationMetadata;

/** Takes the place of {@code @EnableAutoConfiguration}, and selects every auto-configuration except the SDK's. */
final class BootAutoConfigurations extends AutoConfigurationImportSelector {

    private static final String SDK_PACKAGE = "io.assent.participant.";

    @Override
    protected @Nullable AnnotationAttributes getAttributes(AnnotationMetadata metadata) {
        return null;
    }

    @Override
    protected List<String> getCandidateConfigurations(
            AnnotationMetadata metadata, @Nullable AnnotationAttributes attributes) {
        return super.getCandidateConfigurations(metadata, attributes).stream()
                .filter(name -> !name.startsWith(SDK_PACKAGE))
                .toList();
    }
}
