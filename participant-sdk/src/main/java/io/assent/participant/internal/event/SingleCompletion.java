package io.assent.participant.internal.event;

import java.time.Instant;
import java.util.Objects;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.modulith.events.core.EventPublicationRepository;
import org.springframework.modulith.events.core.PublicationTargetIdentifier;

/**
 * Lets one delivery complete only one publication. Spring Modulith tracks a publication by the identity of its event.
 * If an instance is published repeatedly, it falls back to completing all publications with the same content, including
 * those whose delivery has failed.
 */
public final class SingleCompletion implements MethodInterceptor {

    @Override
    public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
        if (invocation.getArguments().length == 3
                && invocation.getThis() instanceof EventPublicationRepository events
                && invocation.getArguments()[1] instanceof PublicationTargetIdentifier listener
                && invocation.getArguments()[2] instanceof Instant time) {
            Object event = Objects.requireNonNull(invocation.getArguments()[0]);
            events.findIncompletePublicationsByEventAndTargetIdentifier(event, listener)
                    .ifPresent(oldest -> events.markCompleted(oldest.getIdentifier(), time));
            return null;
        }
        return invocation.proceed();
    }
}
