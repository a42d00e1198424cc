package io.assent.compliance;

import io.assent.compliance.JsonClient.Response;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.greenbytes.http.sfv.ListElement;
import org.greenbytes.http.sfv.ParseException;
import org.greenbytes.http.sfv.Parser;
import org.greenbytes.http.sfv.StringItem;

/** Merges the service's {@code Assent-Branch} headers in one transaction, by the rules for an initiator. */
final class ReportedBranch {

    private static final Map<String, String> FIELDS =
            Map.of("endpoint", "endpoint", "token", "token", "fallback", "fallbackEndpoint", "one-phase", "onePhase");

    private Map<String, Object> fields = Map.of();
    private int calls;
    private boolean mustAbort;

    void merge(Response response) {
        mustAbort |= response.lost();
        List<String> lines = response.headers().allValues("Assent-Branch");
        if (lines.isEmpty()) {
            if (response.succeeded()) {
                throw new Violation("A successful call has no Assent-Branch header.");
            }
            return;
        }
        try {
            new Parser(lines).parseList().get().forEach(this::mergeEntry);
        } catch (ParseException e) {
            throw new Violation("Assent-Branch is not a structured list: " + e.getMessage());
        }
    }

    private void mergeEntry(ListElement<?> entry) {
        if (!entry.serialize().startsWith("\"" + ServiceUnderTest.PARTICIPANT + "\";")
                || !entry.params().containsKey("endpoint")) {
            throw new Violation("Assent-Branch has " + entry.serialize()
                    + " instead of the quoted value of ASSENT_PARTICIPANT with an endpoint.");
        }
        Map<String, Object> reported = new HashMap<>(Map.of("participant", ServiceUnderTest.PARTICIPANT));
        entry.params().forEach((name, item) -> {
            if (FIELDS.containsKey(name)) {
                reported.put(FIELDS.get(name), item.get());
            } else if (name.equals("protocols")) {
                reported.put(name, List.of(item.get().toString().split(" ", -1)));
            } else if (name.equals("vote")) {
                mustAbort |= item.get().equals("no");
            }
        });
        if (calls++ == 0) {
            fields = reported;
        }
        mustAbort |=
                Stream.of("endpoint", "token").anyMatch(name -> !Objects.equals(fields.get(name), reported.get(name)));
    }

    /** Returns whether the last item of a response's valid header names this transaction. */
    static boolean namesTransaction(Response response, String id) {
        List<ListElement<?>> items = new Parser(response.headers().allValues("Assent-Branch"))
                .parseList()
                .get();
        return !items.isEmpty()
                && items.getLast().params().get("transaction") instanceof StringItem named
                && named.get().equals(id);
    }

    /** Returns whether a response was lost, voted no, or came from another live branch than the first. */
    boolean mustAbort() {
        return mustAbort;
    }

    /** Returns the entry for a commit or abort request, or no entry if the service has reported no branch. */
    List<Map<String, Object>> entries() {
        Map<String, Object> entry = new HashMap<>(fields);
        entry.put("calls", calls);
        return calls == 0 ? List.of() : List.of(entry);
    }
}
