package io.assent.transport;

import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Reports an unusable secret or SSL bundle as a description and an action instead of a stack trace. */
final class SecurityPropertyAnalyzer extends AbstractFailureAnalyzer<SecurityPropertyException> {

    @Override
    protected FailureAnalysis analyze(Throwable rootFailure, SecurityPropertyException cause) {
        return new FailureAnalysis(cause.description(), cause.action(), cause);
    }
}
