package io.assent.participant.autoconfigure;

import io.assent.participant.internal.transaction.CoroutinePropagation;
import kotlinx.coroutines.ThreadContextElement;
import org.springframework.aop.Advisor;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;

/** Propagates a request's distributed transaction to the Kotlin coroutine that handles the request. */
@AutoConfiguration
@ConditionalOnSdkMode(SdkMode.ACTIVE)
@ConditionalOnClass(ThreadContextElement.class)
public final class CoroutineAutoConfiguration {

    @InfrastructureBean
    static Advisor assentCoroutineAdvisor() {
        CoroutinePropagation propagation = new CoroutinePropagation();
        return new DefaultPointcutAdvisor(propagation, propagation);
    }
}
