package io.assent.coordinator.security;

import jakarta.servlet.http.HttpServletRequest;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who sends a request, and what it may do.
 *
 * @param name its name among the clients, or null when callers are not told apart
 * @param description in words, for logs
 * @param roles its roles; of no account to one who may do everything
 * @param participants for which it may speak; null for one who may do everything
 */
public record Caller(
        @Nullable String name,
        String description,
        Set<Role> roles,
        @Nullable Set<String> participants) {

    /** Whoever reaches a node that demands no secret. */
    static final Caller ANYBODY = new Caller(null, "anybody", Set.of(), null);

    /** Whoever has the secret that is the same for all. */
    static final Caller SHARED = new Caller(null, "anybody with assent.security.secret", Set.of(), null);

    /** Somebody without a secret, at a path that is public. */
    static final Caller STRANGER = new Caller(null, "somebody without a secret", Set.of(), Set.of());

    private static final String ATTRIBUTE = Caller.class.getName();

    /** A client of the settings. */
    static Caller client(String name, Set<Role> roles, Set<String> participants) {
        return new Caller(name, name, Set.copyOf(roles), Set.copyOf(participants));
    }

    /** Who sent this request. */
    public static Caller of(HttpServletRequest request) {
        if (request.getAttribute(ATTRIBUTE) instanceof Caller caller) {
            return caller;
        }
        throw new IllegalStateException("A request came past the filter that asks who sends it");
    }

    void sends(HttpServletRequest request) {
        request.setAttribute(ATTRIBUTE, this);
    }

    /** Whether it may do everything, as callers can that are not told apart. */
    boolean mayDoEverything() {
        return participants == null;
    }

    /** Whether it may do what this role is there for. */
    public boolean is(Role role) {
        return mayDoEverything() || roles.contains(role);
    }

    /**
     * Its idempotency key as one of all callers' keys: who guesses the key of another client must not learn the id of its
     * transaction, because an id is all that it takes to commit or abort.
     */
    public String own(String key) {
        return name == null ? key : name + " " + key; // Neither has a blank in it.
    }

    /**
     * Demands that it may speak for a participant.
     *
     * @throws AccessRefusedException when it may not
     */
    public void requireToSpeakFor(String participant) {
        if (participants != null && !participants.contains(participant)) {
            throw AccessRefusedException.ofParticipant(this, participant);
        }
    }
}
