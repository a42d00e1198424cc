package io.assent.participant.internal.xa.branch;

import java.util.UUID;

/**
 * Creates and examines branch tokens. A token identifies one opening of a branch, so a caller that presents another
 * token reveals that its earlier work is lost.
 *
 * <p>The format is {@code <database ID>.<random text>}. The database ID reveals two services that have different
 * databases but the same participant ID.
 */
final class BranchTokens {

    /** The database ID and the dot replace the start of a UUID, so that a token has the length of one. */
    private static final int PREFIX_LENGTH = 9;

    private BranchTokens() {}

    static String create(String databaseId) {
        return databaseId + "." + UUID.randomUUID().toString().substring(PREFIX_LENGTH);
    }

    /** Returns whether the token names a database other than this one. An empty ID matches every token. */
    static boolean namesOtherDatabase(String token, String databaseId) {
        boolean comparable = !databaseId.isEmpty() && token.indexOf('.') == databaseId.length();
        return comparable && !token.startsWith(databaseId);
    }
}
