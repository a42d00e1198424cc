package io.assent.participant.internal.state;

import io.assent.participant.MalformedBranchFieldException;
import io.assent.participant.internal.context.OptionalWork;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.Vote;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.greenbytes.http.sfv.BooleanItem;
import org.greenbytes.http.sfv.IntegerItem;
import org.greenbytes.http.sfv.Item;
import org.greenbytes.http.sfv.ListElement;
import org.greenbytes.http.sfv.Parameters;
import org.greenbytes.http.sfv.ParseException;
import org.greenbytes.http.sfv.Parser;
import org.greenbytes.http.sfv.StringItem;
import org.greenbytes.http.sfv.TokenItem;
import org.jspecify.annotations.Nullable;

/**
 * Parses the headers that {@link BranchField} describes. A malformed header causes a {@link
 * MalformedBranchFieldException}, and unknown parameters are ignored.
 */
final class BranchFieldParser {

    /** The item that ends a complete list in {@code Assent-Branch}. */
    static final String END_MARKER = "end";

    private BranchFieldParser() {}

    /**
     * Parses {@code Assent-Branch}, in which each item is a member or the end marker. Any item may name the
     * transaction. If several members give a reason for a NO vote, the last reason counts.
     */
    static BranchField.Answer responseHeader(List<String> lines) {
        List<BranchMember> members = new ArrayList<>();
        boolean ended = false;
        boolean unchanged = false;
        AbortReason noVoteReason = null;
        String transaction = null;
        OptionalWork.Result optionalWork = null;
        for (ListElement<?> element : elements(lines)) {
            Parameters parameters = element.params();
            transaction = soleTransaction(transaction, string(parameters, "transaction"));
            optionalWork = optionalResult(parameters); // The sender appends this parameter to the last item.
            if (isEndMarker(element)) {
                ended = true;
                unchanged = isSet(parameters, "unchanged");
            } else {
                BranchMember branch = member(participantId(element), parameters);
                members.add(branch);
                AbortReason reason = reasonForNoVote(branch, parameters);
                if (reason != null) {
                    noVoteReason = reason;
                }
            }
        }
        return new BranchField.Answer(members, ended, noVoteReason, transaction, optionalWork, unchanged);
    }

    /**
     * Returns the reason why the called service has rejected the request's work, or null. It is a parameter of the end
     * marker in {@code Assent-Branch}. That marker is the only {@link TokenItem}, because the members are quoted
     * strings.
     */
    static @Nullable String rejection(List<String> lines) {
        for (ListElement<?> element : elements(lines)) {
            String reason = element instanceof TokenItem end ? ReasonParameter.read(end.params()) : null;
            if (reason != null) {
                return reason;
            }
        }
        return null;
    }

    /** Parses {@code Assent-Waiting}. */
    static Set<String> participants(List<String> lines) {
        return elements(lines).stream().map(BranchFieldParser::participantId).collect(Collectors.toSet());
    }

    /** Parses {@code Assent-Branches}, and skips the items without a {@code token} parameter. */
    static List<LiveMember> liveBranches(List<String> lines) {
        List<LiveMember> branches = new ArrayList<>();
        for (ListElement<?> element : elements(lines)) {
            String participant = participantId(element);
            String token = string(element.params(), "token");
            if (token != null) {
                branches.add(new LiveMember(
                        participant, token, string(element.params(), "endpoint"), string(element.params(), "address")));
            }
        }
        return branches;
    }

    private static boolean isEndMarker(ListElement<?> element) {
        return element instanceof TokenItem token && token.get().equals(END_MARKER);
    }

    /** Returns whether a flag is true. Unlike {@link #parameter}, this ignores a value of another type. */
    private static boolean isSet(Parameters parameters, String key) {
        return parameters.get(key) instanceof BooleanItem flag && flag.get();
    }

    /** Returns the transaction that the earlier items or this item name. They must not name different ones. */
    private static @Nullable String soleTransaction(@Nullable String ofEarlierItems, @Nullable String ofThisItem) {
        if (ofThisItem == null) {
            return ofEarlierItems;
        }
        if (ofEarlierItems != null && !ofThisItem.equals(ofEarlierItems)) {
            throw new MalformedBranchFieldException("it names several transactions", null);
        }
        return ofThisItem;
    }

    /** Returns null unless the member votes NO and says why. */
    private static @Nullable AbortReason reasonForNoVote(BranchMember branch, Parameters parameters) {
        String message = branch.member().vote() == Vote.NO ? ReasonParameter.read(parameters) : null;
        if (message == null) {
            return null;
        }
        AbortReason.Code code = isSet(parameters, "deadlock") ? AbortReason.Code.DEADLOCK : AbortReason.Code.VOTE_NO;
        return new AbortReason(code, branch.participant(), message);
    }

    /** Returns what the called service has done with the work of a failed optional call, or null if it does not say. */
    private static OptionalWork.@Nullable Result optionalResult(Parameters parameters) {
        return switch (parameters.get("optional") instanceof TokenItem token ? token.get() : "") {
            case "undone" -> OptionalWork.Result.UNDONE;
            case "kept" -> OptionalWork.Result.KEPT;
            default -> null;
        };
    }

    private static List<ListElement<?>> elements(List<String> lines) {
        try {
            return new Parser(lines).parseList().get();
        } catch (ParseException e) {
            throw new MalformedBranchFieldException("it is not a structured list", e);
        }
    }

    private static String participantId(ListElement<?> element) {
        if (element instanceof StringItem name && Member.isParticipantId(name.get())) {
            return name.get();
        }
        throw new MalformedBranchFieldException("a member is not a valid participant ID", null);
    }

    private static BranchMember member(String participant, Parameters parameters) {
        String endpoint = string(parameters, "endpoint");
        if (endpoint == null) {
            throw new MalformedBranchFieldException("the member " + participant + " has no endpoint", null);
        }
        Member member = new Member(
                participant,
                endpoint,
                string(parameters, "fallback"),
                protocols(string(parameters, "protocols")),
                Boolean.TRUE.equals(parameter(parameters, "one-phase", BooleanItem.class, "a boolean")),
                string(parameters, "token"),
                integerAtLeast(parameters, "calls", 0),
                vote(parameters.get("vote")));
        Integer seen = integerAtLeast(parameters, "seen", 1);
        return new BranchMember(member, seen == null ? 1 : seen, string(parameters, "address"));
    }

    /** Returns a parameter's value, or null if it is absent. {@code typeName} names the type in the error message. */
    private static <T> @Nullable T parameter(
            Parameters parameters, String key, Class<? extends Item<T>> type, String typeName) {
        Item<?> item = parameters.get(key);
        if (item != null && !type.isInstance(item)) {
            throw new MalformedBranchFieldException("the parameter " + key + " is not " + typeName, null);
        }
        return item == null ? null : type.cast(item).get();
    }

    private static @Nullable String string(Parameters parameters, String key) {
        return parameter(parameters, key, StringItem.class, "a string");
    }

    private static @Nullable Integer integerAtLeast(Parameters parameters, String key, int minimum) {
        Item<?> item = parameters.get(key);
        if (item == null) {
            return null;
        }
        if (item instanceof IntegerItem number
                && number.longValue() >= minimum
                && number.longValue() <= Integer.MAX_VALUE) {
            return (int) number.longValue();
        }
        throw new MalformedBranchFieldException(
                "the parameter " + key + " is not an integer of at least " + minimum, null);
    }

    private static List<Protocol> protocols(@Nullable String names) {
        if (names == null) {
            return Member.DEFAULT_PROTOCOLS;
        }
        List<String> listed = List.of(names.split(" "));
        return Stream.of(Protocol.values())
                .filter(protocol -> listed.contains(protocol.name()))
                .toList();
    }

    private static @Nullable Vote vote(@Nullable Item<?> item) {
        if (item == null) {
            return null;
        }
        return switch (String.valueOf(item.get())) {
            case "yes" -> Vote.YES;
            case "no" -> Vote.NO;
            case "read-only" -> Vote.READ_ONLY;
            default -> throw new MalformedBranchFieldException("the vote is not one of yes, no or read-only", null);
        };
    }
}
