package io.assent.participant.internal.http;

import io.assent.participant.BranchMember;
import java.util.List;

/** Gives tests in other packages access to the parser of the {@code Assent-Branch} header. */
public final class BranchHeaders {

    private BranchHeaders() {}

    /** Returns the members that the header lines name. */
    public static List<BranchMember> read(List<String> lines) {
        return BranchField.read(lines);
    }
}
