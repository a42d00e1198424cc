package io.assent.participant.autoconfigure;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.condition.ConditionOutcome;
import org.springframework.boot.autoconfigure.condition.SpringBootCondition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/** Applies a configuration only if the SDK is in this mode. */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Conditional(ConditionalOnSdkMode.OnSdkMode.class)
@interface ConditionalOnSdkMode {

    SdkMode value();

    final class OnSdkMode extends SpringBootCondition {

        @Override
        public ConditionOutcome getMatchOutcome(ConditionContext context, AnnotatedTypeMetadata metadata) {
            SdkMode required =
                    metadata.getAnnotations().get(ConditionalOnSdkMode.class).getEnum("value", SdkMode.class);
            SdkMode actual = SdkMode.of(context.getEnvironment());
            return new ConditionOutcome(actual == required, "Assent is " + actual);
        }
    }
}
