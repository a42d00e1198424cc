package io.assent.participant;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.assent.participant.internal.context.OptionalWork;
import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.Vote;
import io.assent.transport.RemoteText;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.greenbytes.http.sfv.BooleanItem;
import org.greenbytes.http.sfv.IntegerItem;
import org.greenbytes.http.sfv.Item;
import org.greenbytes.http.sfv.ListElement;
import org.greenbytes.http.sfv.OuterList;
import org.greenbytes.http.sfv.Parameters;
import org.greenbytes.http.sfv.ParseException;
import org.greenbytes.http.sfv.Parser;
import org.greenbytes.http.sfv.StringItem;
import org.greenbytes.http.sfv.TokenItem;
import org.jspecify.annotations.Nullable;

/**
 * Internal: serializes and parses the response header {@code Assent-Branch}, and the request headers {@code
 * Assent-Branches} and {@code Assent-Waiting}.
 *
 * <p>Each is a structured List (RFC 9651) of participant ids with optional parameters. Several members on one line,
 * several header lines, and lines joined by a proxy are therefore equivalent.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know the standard tag that hides an element.
public final class BranchField {

    /** The maximum length of an {@code Assent-Branch} list in characters. A longer list aborts the transaction. */
    public static final int BRANCH_LIMIT = 6 * 1024;

    /** The maximum length of an {@code Assent-Branches} list in characters. A longer list is omitted. */
    public static final int BRANCHES_LIMIT = 4 * 1024;

    /** Terminates a list of all branches known to the service. On its own, it means that there are none. */
    private static final String END = "end";

    /** The maximum length of the parameter {@code reason}, in characters. */
    private static final int REASON_LIMIT = 500;

    private static final String ENCODED_REASON = "reason-base64";

    private BranchField() {}

    /**
     * The parsed {@code Assent-Branch} header of a response.
     *
     * @param members the listed members, possibly none
     * @param ended whether the list has the end marker. A service adds it only for a caller that sent
     *     {@code Assent-Path}. It then includes the header in every response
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

        /** Creates a header that does not name its transaction. */
        public Answer(List<BranchMember> members, boolean ended, @Nullable AbortReason refusal) {
            this(members, ended, refusal, null, null, false);
        }
    }

    /** Appends the end marker to a header value. */
    public static String ended(String value) {
        return value.isEmpty() ? END : value + ", " + END;
    }

    /** Confirms, in a header value that has the end marker, that no branch which the call has used has changes. */
    public static String unchanged(String value) {
        return value + ";unchanged";
    }

    /** Adds why the SDK has rejected the request's work to the end marker, unless the value would be too long. */
    public static String withRejection(String value, String message) {
        Map<String, @Nullable Object> parameters = new LinkedHashMap<>();
        putReason(parameters, message);
        String extended = value + Parameters.valueOf(parameters).serialize();
        return extended.length() > BRANCH_LIMIT ? value : extended;
    }

    /** Returns the message that {@link #withRejection} has added to a well-formed header, or null. */
    public static @Nullable String readRejection(List<String> lines) {
        for (ListElement<?> element : elements(lines)) {
            if (element instanceof TokenItem end && end.getParams().get("reason") instanceof StringItem reason) {
                return readReason(end.getParams(), reason.get());
            }
        }
        return null;
    }

    /** Adds the transaction to the last item of a header value that is not empty. */
    public static String withSubject(String value, TransactionId transaction) {
        return value + ";transaction=\"" + transaction + "\"";
    }

    /** Returns the value of {@code Assent-Branch} for the given members, or an empty string if there are none. */
    public static String write(List<BranchMember> members) {
        return write(members, null);
    }

    /**
     * Returns the value of {@code Assent-Branch} with the reason on a member that votes NO. That is the member that the
     * reason names, or else the first.
     */
    public static String write(List<BranchMember> members, @Nullable AbortReason reason) {
        String bearer = members.stream()
                .filter(branch -> branch.member().vote() == Vote.NO)
                .map(BranchMember::participant)
                .reduce((first, later) -> reason != null && later.equals(reason.branch()) ? later : first)
                .orElse(null);
        return serialize(members.stream()
                .map(member -> item(member, member.participant().equals(bearer) ? reason : null)));
    }

    /** A structured string holds only printable ASCII, so any other text is also sent in an encoded form. */
    private static void putReason(Map<String, @Nullable Object> parameters, String message) {
        String text = RemoteText.abbreviate(message, REASON_LIMIT).replaceAll("\\s+", " ");
        String ascii = text.replaceAll("[^ -~]", "?");
        parameters.put("reason", ascii);
        if (!ascii.equals(text)) {
            parameters.put(ENCODED_REASON, Base64.getEncoder().encodeToString(text.getBytes(UTF_8)));
        }
    }

    private static String readReason(Parameters parameters, String ascii) {
        try {
            return parameters.get(ENCODED_REASON) instanceof StringItem encoded
                    ? RemoteText.singleLine(new String(Base64.getDecoder().decode(encoded.get()), UTF_8), REASON_LIMIT)
                    : ascii;
        } catch (IllegalArgumentException e) {
            return ascii;
        }
    }

    private static String serialize(Stream<ListElement<?>> items) {
        return OuterList.valueOf(items.toList()).serialize();
    }

    private static String omitIfTooLong(String value) {
        return value.length() > BRANCHES_LIMIT ? "" : value;
    }

    private static StringItem item(BranchMember branch, @Nullable AbortReason reason) {
        Member member = branch.member();
        String protocols = member.protocols().stream().map(Protocol::name).collect(Collectors.joining(" "));
        Map<String, @Nullable Object> parameters = new LinkedHashMap<>();
        parameters.put("endpoint", member.endpoint());
        parameters.put("fallback", member.fallbackEndpoint());
        parameters.put("protocols", member.protocols().equals(Member.DEFAULT_PROTOCOLS) ? null : protocols);
        parameters.put("token", member.token());
        parameters.put("calls", member.calls());
        parameters.put("seen", branch.seen() == 1 ? null : branch.seen());
        parameters.put("one-phase", member.onePhase() ? true : null);
        parameters.put("vote", member.vote() == null ? null : TokenItem.valueOf(tokenOf(member.vote())));
        if (reason != null && reason.message() != null) {
            putReason(parameters, reason.message());
            parameters.put("deadlock", reason.code() == AbortReason.Code.DEADLOCK ? true : null);
        }
        return itemOf(member.participant(), parameters);
    }

    private static StringItem liveItem(LiveMember branch) {
        Map<String, @Nullable Object> parameters = new LinkedHashMap<>();
        parameters.put("token", branch.token());
        parameters.put("endpoint", branch.endpoint());
        return itemOf(branch.participant(), parameters);
    }

    private static StringItem itemOf(String participant, Map<String, @Nullable Object> parameters) {
        parameters.values().removeIf(Objects::isNull);
        return StringItem.valueOf(participant).withParams(Parameters.valueOf(parameters));
    }

    private static String tokenOf(Vote vote) {
        return switch (vote) {
            case YES -> "yes";
            case NO -> "no";
            case READ_ONLY -> "read-only";
        };
    }

    /**
     * Parses the members from all lines of an {@code Assent-Branch} header. Unknown parameters are ignored.
     *
     * @throws MalformedBranchFieldException if the header is malformed, in which case the caller must abort
     */
    public static List<BranchMember> read(List<String> lines) {
        return readAnswer(lines).members();
    }

    /**
     * Parses an {@code Assent-Branch} header like {@link #read}, including the end marker and the reason for a NO vote.
     *
     * @throws MalformedBranchFieldException if the header is malformed, in which case the caller must abort
     */
    public static Answer readAnswer(List<String> lines) {
        List<BranchMember> members = new ArrayList<>();
        boolean ended = false;
        boolean unchanged = false;
        AbortReason refusal = null;
        String transaction = null;
        OptionalWork.Result optional = null;
        for (ListElement<?> element : elements(lines)) {
            String named = string(element.getParams(), "transaction");
            if (named != null && transaction != null && !named.equals(transaction)) {
                throw new MalformedBranchFieldException("it names several transactions", null);
            }
            transaction = named == null ? transaction : named;
            optional = optionalResult(element.getParams()); // Only that of the last item counts.
            if (element instanceof TokenItem token && token.get().equals(END)) {
                ended = true;
                unchanged = token.getParams().get("unchanged") instanceof BooleanItem flag && flag.get();
            } else {
                StringItem name = participant(element);
                members.add(member(name.get(), name.getParams()));
                if (members.getLast().member().vote() == Vote.NO
                        && name.getParams().get("reason") instanceof StringItem reason) {
                    boolean deadlock = name.getParams().get("deadlock") instanceof BooleanItem flag && flag.get();
                    refusal = new AbortReason(
                            deadlock ? AbortReason.Code.DEADLOCK : AbortReason.Code.VOTE_NO,
                            name.get(),
                            readReason(name.getParams(), reason.get()));
                }
            }
        }
        return new Answer(members, ended, refusal, transaction, optional, unchanged);
    }

    /** Adds the result of a failed optional call to the last item of a header value that is not empty. */
    public static String withResult(String value, OptionalWork.Result result) {
        return value + ";optional=" + result.name().toLowerCase(Locale.ROOT);
    }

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

    private static StringItem participant(ListElement<?> element) {
        if (element instanceof StringItem name && Member.isParticipantId(name.get())) {
            return name;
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
                number(parameters, "calls", 0),
                vote(parameters.get("vote")));
        Integer seen = number(parameters, "seen", 1);
        return new BranchMember(member, seen == null ? 1 : seen);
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

    private static @Nullable Integer number(Parameters parameters, String key, int minimum) {
        Item<?> item = parameters.get(key);
        if (item == null) {
            return null;
        }
        if (item instanceof IntegerItem number
                && number.getAsLong() >= minimum
                && number.getAsLong() <= Integer.MAX_VALUE) {
            return (int) number.getAsLong();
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
        return omitIfTooLong(serialize(participants.stream().sorted().map(StringItem::valueOf)));
    }

    /**
     * Parses the participant ids from all lines of an {@code Assent-Waiting} header.
     *
     * @throws MalformedBranchFieldException if the header is malformed
     */
    public static Set<String> readParticipants(List<String> lines) {
        return elements(lines).stream()
                .map(element -> participant(element).get())
                .collect(Collectors.toSet());
    }

    /**
     * Parses the branches from all lines of an {@code Assent-Branches} header, skipping those without a token.
     *
     * @throws MalformedBranchFieldException if the header is malformed
     */
    public static List<LiveMember> readLive(List<String> lines) {
        List<LiveMember> branches = new ArrayList<>();
        for (ListElement<?> element : elements(lines)) {
            StringItem name = participant(element);
            String token = string(name.getParams(), "token");
            if (token != null) {
                branches.add(new LiveMember(name.get(), token, string(name.getParams(), "endpoint")));
            }
        }
        return branches;
    }
}
