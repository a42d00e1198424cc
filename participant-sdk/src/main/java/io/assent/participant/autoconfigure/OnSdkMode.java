package io.assent.participant.autoconfigure;

import java.util.Locale;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Matches if the SDK is in the mode that {@link ConditionalOnSdkMode} names. */
final class OnSdkMode extends SpringBootCondition {

    @Override
    public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
        SdkMode required =
                metadata.getAnnotations().get(ConditionalOnSdkMode.class).getEnum("value", SdkMode.class);
        SdkMode actual = SdkMode.of(context.getEnvironment());
        return new ConditionOutcome(
                actual == required, "Assent is " + actual.name().toLowerCase(Locale.ROOT));
    }
}
