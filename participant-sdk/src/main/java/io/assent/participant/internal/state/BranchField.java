package io.assent.participant.internal.state;

import io.assent.participant.MalformedBranchFieldException;
import io.assent.participant.internal.context.OptionalWork;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.greenbytes.http.sfv.ListElement;
import org.greenbytes.http.sfv.Parameters;
import org.greenbytes.http.sfv.SfList;
import org.greenbytes.http.sfv.StringItem;
import org.greenbytes.http.sfv.TokenItem;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads the HTTP headers in which services tell each other about a transaction's branches.
 *
 * <ul>
 *   <li>{@code Assent-Branch}, in a response, lists the branches that the call has used. Each is called a member.
 *   <li>{@code Assent-Branches}, in a request, lists the live branches that the caller knows to be open.
 *   <li>{@code Assent-Waiting}, in a request, lists the participants whose branches are waiting for this call.
 * </ul>
 *
 * <p>Each is a structured List (RFC 9651) of participant ids with optional parameters. Several members on one line,
 * several header lines, and lines joined by a proxy are therefore equivalent. This is an {@code Assent-Branch} with one
 * member and the end marker:
 *
 * <pre>
 * "stock";endpoint="http://stock:8091/assent";calls=1, end;transaction="..."
 * </pre>
 *
 * <p>A service builds that value as a string, in three steps. The order matters, because an appended parameter belongs
 * to whichever item is last.
 *
 * <ol>
 *   <li>{@link #write} lists the members.
 *   <li>{@link #ended} appends the end marker, if the caller has asked for it.
 *   <li>{@link #withResult}, {@link #withSubject}, {@link #unchanged} and {@link #withRejection} append parameters.
 * </ol>
 *
 * <p>{@code docs/reference/participant-protocol.md} describes all parameters.
 */
public final class BranchField {

    /** The maximum length of an {@code Assent-Branch} list in characters. A longer list aborts the transaction. */
    public static final int BRANCH_LIMIT = 6 * 1024;

    /** The maximum length of an {@code Assent-Branches} list in characters. A longer list is omitted. */
    public static final int BRANCHES_LIMIT = 4 * 1024;

    private BranchField() {}

    /**
     * The parsed {@code Assent-Branch} header of a response.
     *
     * @param members the listed members, possibly none
     * @param ended whether the list has the end marker. A caller asks for it with {@code Assent-Path}, and then
     *     receives the header in every response. A missing header thus reveals a gateway that removes headers
     * @param refusal the reason why a member voted NO, or null
     * @param transaction the transaction that the header is about, or null if it names none
     * @param optional what the service has done with the work of a failed optional call, or null if it does not say
     * @param unchanged whether the service confirms that no branch which the call has used has changes
     */
    public record Answer(
            List<BranchMember> members,
            boolean ended,
            @Nullable AbortReason refusal,
            @Nullable String transaction,
            OptionalWork.@Nullable Result optional,
            boolean unchanged) {
        public Answer {
            members = List.copyOf(members);
        }
    }

    // Writing Assent-Branch

    /**
     * Returns the value of {@code Assent-Branch} for the given members, or an empty string if there are none. Adds the
     * reason for the abort to one of the members that vote NO.
     */
    public static String write(List<BranchMember> members, @Nullable AbortReason reason) {
        String blamed = reason == null ? null : participantToBlame(members, reason);
        return serialize(members.stream()
                .map(member -> memberItem(member, member.participant().equals(blamed) ? reason : null)));
    }

    /** Returns the member that the reason names if it votes NO, or else the first that votes NO, or null. */
    private static @Nullable String participantToBlame(List<BranchMember> members, AbortReason reason) {
        List<String> votingNo = members.stream()
                .filter(branch -> branch.member().vote() == Vote.NO)
                .map(BranchMember::participant)
                .toList();
        String named = reason.branch();
        if (named != null && votingNo.contains(named)) {
            return named;
        }
        return votingNo.isEmpty() ? null : votingNo.getFirst();
    }

    /** Parameters that have their default value are left out. */
    private static StringItem memberItem(BranchMember branch, @Nullable AbortReason reason) {
        Member member = branch.member();
        String protocols = member.protocols().stream().map(Protocol::name).collect(Collectors.joining(" "));
        Map<String, @Nullable Object> parameters = new LinkedHashMap<>();
        parameters.put("endpoint", member.endpoint());
        parameters.put("fallback", member.fallbackEndpoint());
        parameters.put("address", branch.address());
        parameters.put("protocols", member.protocols().equals(Member.DEFAULT_PROTOCOLS) ? null : protocols);
        parameters.put("token", member.token());
        parameters.put("calls", member.calls());
        parameters.put("seen", branch.seen() == 1 ? null : branch.seen());
        parameters.put("one-phase", member.onePhase() ? true : null);
        parameters.put("vote", member.vote() == null ? null : TokenItem.of(tokenOf(member.vote())));
        if (reason != null && reason.message() != null) {
            ReasonParameter.put(parameters, reason.message());
            parameters.put("deadlock", reason.code() == AbortReason.Code.DEADLOCK ? true : null);
        }
        return itemOf(member.participant(), parameters);
    }

    private static String tokenOf(Vote vote) {
        return switch (vote) {
            case YES -> "yes";
            case NO -> "no";
            case READ_ONLY -> "read-only";
        };
    }

    /** Appends the end marker, which says that the list is complete. On its own, it means that no branch was used. */
    public static String ended(String value) {
        return value.isEmpty() ? BranchFieldParser.END_MARKER : value + ", " + BranchFieldParser.END_MARKER;
    }

    /**
     * Adds the transaction's ID to the last item, so that the caller recognizes a response that was replayed from
     * another transaction. The value must not be empty.
     */
    public static String withSubject(String value, TransactionId transaction) {
        return value + ";transaction=\"" + transaction + "\"";
    }

    /** Adds the result of a failed optional call to the last item. The value must not be empty. */
    public static String withResult(String value, OptionalWork.Result result) {
        return value + ";optional=" + result.name().toLowerCase(Locale.ROOT);
    }

    /**
     * Adds the parameter {@code unchanged} to the end marker. It confirms that none of the branches that the call has
     * used has changes.
     */
    public static String unchanged(String value) {
        return value + ";unchanged";
    }

    /**
     * Adds a message to the end marker, which says why the SDK has rejected the request's work. The message is omitted
     * if the value would become too long.
     */
    public static String withRejection(String value, String message) {
        Map<String, @Nullable Object> parameters = new LinkedHashMap<>();
        ReasonParameter.put(parameters, message);
        String extended = value + Parameters.of(parameters).serialize();
        return extended.length() > BRANCH_LIMIT ? value : extended;
    }

    // Reading Assent-Branch

    /**
     * Parses all lines of an {@code Assent-Branch} header. Unknown parameters are ignored.
     *
     * @throws MalformedBranchFieldException if the header is malformed, in which case the caller must abort
     */
    public static Answer readAnswer(List<String> lines) {
        return BranchFieldParser.responseHeader(lines);
    }

    /** Returns the message that {@link #withRejection} has added to a well-formed header, or null. */
    public static @Nullable String readRejection(List<String> lines) {
        return BranchFieldParser.rejection(lines);
    }

    // The request headers

    /**
     * Returns the value of {@code Assent-Branches} for the given live branches and the instances that hold them.
     * Returns an empty string if there are none or the value would be too long.
     */
    public static String writeLive(List<LiveMember> branches) {
        return omitIfTooLong(serialize(branches.stream().map(BranchField::liveItem)));
    }

    /**
     * Returns the value of {@code Assent-Waiting} for the given participants. Returns an empty string if there are none
     * or the value would be too long.
     */
    public static String writeParticipants(Set<String> participants) {
        return omitIfTooLong(serialize(participants.stream().sorted().map(StringItem::of)));
    }

    /**
     * Parses the participant ids from all lines of an {@code Assent-Waiting} header.
     *
     * @throws MalformedBranchFieldException if the header is malformed
     */
    public static Set<String> readParticipants(List<String> lines) {
        return BranchFieldParser.participants(lines);
    }

    /**
     * Parses the branches from all lines of an {@code Assent-Branches} header, skipping those without a token.
     *
     * @throws MalformedBranchFieldException if the header is malformed
     */
    public static List<LiveMember> readLive(List<String> lines) {
        return BranchFieldParser.liveBranches(lines);
    }

    private static StringItem liveItem(LiveMember branch) {
        Map<String, @Nullable Object> parameters = new LinkedHashMap<>();
        parameters.put("token", branch.token());
        parameters.put("endpoint", branch.endpoint());
        parameters.put("address", branch.address());
        return itemOf(branch.participant(), parameters);
    }

    private static String omitIfTooLong(String value) {
        return value.length() > BRANCHES_LIMIT ? "" : value;
    }

    // Structured lists

    /** Returns an item with those parameters that are not null. */
    private static StringItem itemOf(String participant, Map<String, @Nullable Object> parameters) {
        parameters.values().removeIf(Objects::isNull);
        return StringItem.of(participant).withParams(Parameters.of(parameters));
    }

    private static String serialize(Stream<ListElement<?>> items) {
        return SfList.of(items.toList()).serialize();
    }
}
