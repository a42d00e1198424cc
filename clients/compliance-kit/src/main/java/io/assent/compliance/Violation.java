package io.assent.compliance;

/** Ends a scenario because the service did not behave as required. The message states the observed behavior. */
final class Violation extends RuntimeException {

    Violation(String observation) {
        super(observation);
    }
}
