package io.assent.participant;

import io.assent.protocol.AbortReason;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.Vote;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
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
 * Writes and reads the fields {@code Assent-Branch} and {@code Assent-Branches}: a List (RFC 9651) of participant ids
 * with parameters, so that several members, several field lines and lines that a proxy joined mean the same.
 */
public final class BranchField {

    /** An {@code Assent-Branch} list may be this long, in characters; a service that must answer more gives up. */
    public static final int BRANCH_LIMIT = 6 * 1024;

    /** An {@code Assent-Branches} list longer than this, in characters, is left out. */
    public static final int BRANCHES_LIMIT = 4 * 1024;

    /** Ends a list that names all branches which the service knows; alone it says that there are none. */
    private static final String END = "end";

    /** The maximum length of the parameter {@code reason}, in characters. */
    private static final int REASON_LIMIT = 500;

    private BranchField() {}

    /**
     * What an {@code Assent-Branch} field says.
     *
     * @param members the members that it names, perhaps none
     * @param ended whether the service closed the list, which it does only for a caller that sent {@code Assent-Path}:
     *     it then answers every call with the field, and enlists the branches of an answer that may get lost
     * @param refusal why a member voted NO, or null
     */
    public record Answer(
            List<BranchMember> members,
            boolean ended,
            @Nullable AbortReason refusal) {
        public Answer {
            members = List.copyOf(members);
        }
    }

    /** Appends the mark that ends the list. */
    public static String ended(String value) {
        return value.isEmpty() ? END : value + ", " + END;
    }

    /** The value of {@code Assent-Branch} for these members; empty for none. */
    public static String write(List<BranchMember> members) {
        return write(members, null);
    }

    /** Returns the value of {@code Assent-Branch}, with the reason on the member whose vote NO it explains. */
    public static String write(List<BranchMember> members, @Nullable AbortReason reason) {
        return serialize(members.stream().map(member -> item(member, reason)));
    }

    /** A structured string holds only printable ASCII. */
    private static @Nullable String reasonOf(Member member, @Nullable AbortReason reason) {
        String message = reason != null
                        && member.vote() == Vote.NO
                        && member.participant().equals(reason.branch())
                ? reason.message()
                : null;
        return message == null
                ? null
                : message.substring(0, Math.min(message.length(), REASON_LIMIT))
                        .replaceAll("\\s+", " ")
                        .replaceAll("[^ -~]", "?");
    }

    private static String serialize(Stream<ListElement<?>> items) {
        return OuterList.valueOf(items.toList()).serialize();
    }

    private static String ifItFits(String value) {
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
        parameters.put("vote", member.vote() == null ? null : TokenItem.valueOf(word(member.vote())));
        parameters.put("reason", reasonOf(member, reason));
        return named(member.participant(), parameters);
    }

    private static StringItem liveItem(LiveMember branch) {
        Map<String, @Nullable Object> parameters = new LinkedHashMap<>();
        parameters.put("token", branch.token());
        parameters.put("endpoint", branch.endpoint());
        return named(branch.participant(), parameters);
    }

    private static StringItem named(String participant, Map<String, @Nullable Object> parameters) {
        parameters.values().removeIf(Objects::isNull);
        return StringItem.valueOf(participant).withParams(Parameters.valueOf(parameters));
    }

    private static String word(Vote vote) {
        return switch (vote) {
            case YES -> "yes";
            case NO -> "no";
            case READ_ONLY -> "read-only";
        };
    }

    /**
     * The members of all lines of an {@code Assent-Branch} field; parameters of unknown names are ignored.
     *
     * @throws MalformedBranchFieldException when it is not such a list: the caller must abort
     */
    public static List<BranchMember> read(List<String> lines) {
        return readAnswer(lines).members();
    }

    /**
     * All lines of an {@code Assent-Branch} field, as {@link #read}, and whether the list was ended.
     *
     * @throws MalformedBranchFieldException when it is not such a list: the caller must abort
     */
    public static Answer readAnswer(List<String> lines) {
        List<BranchMember> members = new ArrayList<>();
        boolean ended = false;
        AbortReason refusal = null;
        for (ListElement<?> element : elements(lines)) {
            if (element instanceof TokenItem token && token.get().equals(END)) {
                ended = true;
            } else {
                StringItem name = participant(element);
                members.add(member(name.get(), name.getParams()));
                if (members.getLast().member().vote() == Vote.NO
                        && name.getParams().get("reason") instanceof StringItem reason) {
                    refusal = new AbortReason(AbortReason.Code.VOTE_NO, name.get(), reason.get());
                }
            }
        }
        return new Answer(members, ended, refusal);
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
        throw new MalformedBranchFieldException("a member is not a participant id", null);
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

    /** The value of a parameter, or null when it is not there; {@code kind} says its type in words. */
    private static <T> @Nullable T parameter(
            Parameters parameters, String key, Class<? extends Item<T>> type, String kind) {
        Item<?> item = parameters.get(key);
        if (item != null && !type.isInstance(item)) {
            throw new MalformedBranchFieldException("the parameter " + key + " is not " + kind, null);
        }
        return item == null ? null : type.cast(item).get();
    }

    private static @Nullable String string(Parameters parameters, String key) {
        return parameter(parameters, key, StringItem.class, "a string");
    }

    private static @Nullable Integer number(Parameters parameters, String key, int least) {
        Item<?> item = parameters.get(key);
        if (item == null) {
            return null;
        }
        if (item instanceof IntegerItem number
                && number.getAsLong() >= least
                && number.getAsLong() <= Integer.MAX_VALUE) {
            return (int) number.getAsLong();
        }
        throw new MalformedBranchFieldException("the parameter " + key + " is not a number from " + least, null);
    }

    private static List<Protocol> protocols(@Nullable String names) {
        if (names == null) {
            return Member.DEFAULT_PROTOCOLS;
        }
        List<String> named = List.of(names.trim().split(" +"));
        return Stream.of(Protocol.values())
                .filter(protocol -> named.contains(protocol.name()))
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
            default -> throw new MalformedBranchFieldException("the vote is none of yes, no, read-only", null);
        };
    }

    /**
     * The value of {@code Assent-Branches} that names these live branches and who holds them; empty when there are none or
     * when they do not fit.
     */
    public static String writeLive(List<LiveMember> branches) {
        return ifItFits(serialize(branches.stream().map(BranchField::liveItem)));
    }

    /** The value of {@code Assent-Waiting} that names these participants; empty when there are none or they do not fit. */
    public static String writeParticipants(Set<String> participants) {
        return ifItFits(serialize(participants.stream().sorted().map(StringItem::valueOf)));
    }

    /**
     * The participants that all lines of an {@code Assent-Waiting} field name.
     *
     * @throws MalformedBranchFieldException when it is not such a list
     */
    public static Set<String> readParticipants(List<String> lines) {
        return elements(lines).stream()
                .map(element -> participant(element).get())
                .collect(Collectors.toSet());
    }

    /**
     * The branches that all lines of an {@code Assent-Branches} field name; those without a token are left out.
     *
     * @throws MalformedBranchFieldException when it is not such a list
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
