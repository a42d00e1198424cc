package io.assent.coordinator.security;

import io.assent.protocol.Member;
import jakarta.servlet.http.HttpServletRequest;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The identity and permissions of the sender of a request.
 *
 * @param name the client's name, or {@code null} if the caller is not identified individually
 * @param description a description for logs and error messages
 * @param roles the granted roles; ignored for a caller with all permissions
 * @param participants the participant IDs for which the caller may act, or {@code null} for a caller with all
 *     permissions
 */
public record Caller(
        @Nullable String name,
        String description,
        Set<Role> roles,
        @Nullable Set<String> participants) {

    /** Any caller of a node that requires no credentials. Has all permissions. */
    static final Caller UNRESTRICTED = new Caller(null, "unauthenticated caller", Set.of(), null);

    /** Any holder of the shared secret. Has all permissions. */
    static final Caller SHARED = new Caller(null, "holder of assent.security.secret", Set.of(), null);

    /** An unauthenticated caller of a public route. Has no permissions. */
    static final Caller ANONYMOUS = new Caller(null, "anonymous caller", Set.of(), Set.of());

    private static final String ATTRIBUTE = Caller.class.getName();

    /** Creates a named caller, for a configured client or the subject of a token. */
    static Caller client(String name, Set<Role> roles, Set<String> participants) {
        return new Caller(name, name, Set.copyOf(roles), Set.copyOf(participants));
    }

    /** Returns the caller that {@link AccessFilter} has attached to the request. */
    public static Caller of(HttpServletRequest request) {
        if (request.getAttribute(ATTRIBUTE) instanceof Caller caller) {
            return caller;
        }
        throw new IllegalStateException("The request has no caller because it bypassed AccessFilter");
    }

    void attachTo(HttpServletRequest request) {
        request.setAttribute(ATTRIBUTE, this);
    }

    static boolean isAttachedTo(HttpServletRequest request) {
        return request.getAttribute(ATTRIBUTE) != null;
    }

    /** Returns whether this caller has all permissions, as {@link #UNRESTRICTED} and {@link #SHARED} do. */
    boolean hasAllPermissions() {
        return participants == null;
    }

    /** Returns whether this caller has the permissions of the given role. */
    public boolean is(Role role) {
        return hasAllPermissions() || roles.contains(role);
    }

    /**
     * Checks that this caller of the LRA routes may start a top-level saga. A caller without credentials reaches those
     * routes only under {@code assent.lra.anonymous}.
     *
     * @throws AccessRejectedException if it may not
     */
    public void requireToStartSagas() {
        if (!is(Role.INITIATOR) && !equals(ANONYMOUS)) {
            throw AccessRejectedException.ofRoles(this, "start a top-level saga", Set.of(Role.INITIATOR));
        }
    }

    /**
     * Checks that this caller may abort a transaction in the name of an operator.
     *
     * @throws AccessRejectedException if it may not
     */
    public void requireToAbortAsOperator() {
        if (!is(Role.OPERATOR)) {
            throw AccessRejectedException.ofRoles(this, "abort as an operator", Set.of(Role.OPERATOR));
        }
    }

    /**
     * Scopes an idempotency key to this caller. A client that guesses another client's key must not obtain the
     * transaction ID, because the ID is sufficient to commit or abort.
     */
    public String own(String key) {
        return name == null ? key : name + " " + key; // Unambiguous, because neither contains a space.
    }

    /**
     * Checks that this caller may act for the given participant.
     *
     * @throws AccessRejectedException if it may not
     */
    public void requireToSpeakFor(String participant) {
        if (!speaksFor(participant)) {
            throw AccessRejectedException.ofParticipant(this, participant);
        }
    }

    /**
     * Returns the member that this caller may enlist for a branch. A service also enlists the branches of those that it
     * has called. Unless it is an initiator, it can thereby only make the commit depend on them.
     *
     * @throws AccessRejectedException if it may not enlist the branch at all
     */
    public Member permittedToEnlist(Member branch) {
        String participant = branch.participant();
        if (maySupplyBranchOf(participant)) {
            return branch;
        }
        if (!branch.enlistedItself()) {
            String action = "enlist \"" + participant + "\", which is not among its own participant IDs";
            throw AccessRejectedException.ofRoles(this, action, Set.of(Role.INITIATOR));
        }
        return branch.asExpected();
    }

    /** Returns whether the coordinator accepts this caller's description of a participant's branch. */
    public boolean maySupplyBranchOf(String participant) {
        return is(Role.INITIATOR) || speaksFor(participant);
    }

    /** Returns whether the participant is one of those for which this caller may act. */
    public boolean speaksFor(String participant) {
        return participants == null || participants.contains(participant);
    }
}
