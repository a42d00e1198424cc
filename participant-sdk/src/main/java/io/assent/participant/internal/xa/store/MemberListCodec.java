package io.assent.participant.internal.xa.store;

import io.assent.protocol.Member;
import java.util.List;
import java.util.stream.Collectors;

/** Encodes the members of a decision as text, one per line: the participant id, a space, and the endpoint. */
final class MemberListCodec {

    private MemberListCodec() {}

    static String write(List<Member> members) {
        return members.stream()
                .map(member -> member.participant() + " " + member.endpoint().replaceAll("\\s", ""))
                .collect(Collectors.joining("\n"));
    }

    static List<Member> read(String text) {
        return text.lines()
                .filter(line -> !line.isBlank())
                .map(line -> line.split(" ", 2))
                .map(parts -> Member.of(parts[0], parts.length == 1 ? "" : parts[1]))
                .toList();
    }
}
