package io.assent.transport;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;

/**
 * Reports an {@link InvalidPropertyException} as a description and an action instead of a stack trace. It precedes Spring
 * Boot's analyzer of binding failures, which prints the value.
 */
@Order(Ordered.HIGHEST_PRECEDENCE)
final class InvalidPropertyAnalyzer extends AbstractFailureAnalyzer<InvalidPropertyException> {

    @Override
    protected FailureAnalysis analyze(Throwable rootFailure, InvalidPropertyException cause) {
        return new FailureAnalysis(cause.description(), cause.action(), cause);
    }
}
