package io.assent.protocol.simulation;

/**
 * The proof that one call presents, together with the named service's record of that call. A revocation takes no time
 * here. The model {@code hidden-branches} covers a service that has lost its record.
 */
final class CallProof {

    private final String service;
    private boolean used;
    private boolean revoked;

    CallProof(String service) {
        this.service = service;
    }

    boolean names(String other) {
        return service.equals(other);
    }

    /** Returns whether the named service may respond without enlisting. */
    boolean use() {
        used |= !revoked;
        return !revoked;
    }

    /** Returns whether the named service has not used the proof, and never will. */
    boolean revoke() {
        revoked = true;
        return !used;
    }
}
