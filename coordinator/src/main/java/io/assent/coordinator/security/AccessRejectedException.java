package io.assent.coordinator.security;

import io.assent.protocol.api.ProblemType;
import java.util.Collection;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Thrown when a caller is not authenticated or lacks a permission. The message states what is required. */
public final class AccessRejectedException extends RuntimeException {

    private static final int MAX_DISPLAYED_ID_LENGTH = 64;

    private final ProblemType type;

    private AccessRejectedException(ProblemType type, String message) {
        super(message, null, false, false);
        this.type = type;
    }

    /** Returns {@code UNAUTHENTICATED} or {@code FORBIDDEN}. */
    public ProblemType type() {
        return type;
    }

    static AccessRejectedException unauthenticated(String message) {
        return new AccessRejectedException(ProblemType.UNAUTHENTICATED, message);
    }

    static AccessRejectedException forbidden(String message) {
        return new AccessRejectedException(ProblemType.FORBIDDEN, message);
    }

    static AccessRejectedException ofRoles(Caller caller, String route, Collection<Role> needed) {
        String missing = needed.isEmpty()
                ? "the shared secret (assent.security.secret), because no role grants access"
                : new TreeSet<>(needed).stream().map(Role::name).collect(Collectors.joining(" or ", "the role ", ""));
        return new AccessRejectedException(
                ProblemType.FORBIDDEN,
                "The client \"" + caller.description() + "\" is not permitted to " + route + ": it needs " + missing
                        + ". Roles are configured in assent.security.clients on every coordinator.");
    }

    static AccessRejectedException ofParticipant(Caller caller, String participant) {
        String displayedId = participant.length() <= MAX_DISPLAYED_ID_LENGTH
                ? participant
                : participant.substring(0, MAX_DISPLAYED_ID_LENGTH);
        return new AccessRejectedException(
                ProblemType.FORBIDDEN,
                "The client \"" + caller.description() + "\" is not permitted to act for the participant \""
                        + displayedId
                        + "\". Add the ID to the client's participants in assent.security.clients on every"
                        + " coordinator.");
    }
}
