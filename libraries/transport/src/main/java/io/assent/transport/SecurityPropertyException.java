package io.assent.transport;

/** Thrown at startup if a property names an unusable secret or SSL bundle. */
public final class SecurityPropertyException extends InvalidPropertyException {

    SecurityPropertyException(String description, String action) {
        super(description, action);
    }
}
