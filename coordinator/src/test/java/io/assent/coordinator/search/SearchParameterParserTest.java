package io.assent.coordinator.search;

import static io.assent.coordinator.search.SampleTransactions.NOW;
import static io.assent.coordinator.search.SampleTransactions.branch;
import static io.assent.coordinator.search.SampleTransactions.transaction;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.coordinator.leader.ListedTransaction;
import io.assent.coordinator.leader.Situation;
import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.leader.Transaction.State;
import io.assent.coordinator.search.Attention.Code;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that query parameters are parsed into search filters, and that invalid values are rejected. */
class SearchParameterParserTest {

    private static final Transaction COMMITTING = transaction(State.COMMITTING, branch("bank-a", null, null));
    private static final Attention SLOW = new Attention(Code.SLOW, 0, null, "", "");

    /** Parses a query string that is not URL-encoded. */
    private static SearchCriteria read(String query) {
        Map<String, String[]> parameters = new LinkedHashMap<>();
        for (String part : query.split("&", -1)) {
            String[] pair = part.split("=", 2);
            parameters.merge(pair[0], new String[] {pair[1]}, SearchParameterParserTest::joined);
        }
        return SearchParameterParser.read(parameters);
    }

    private static String[] joined(String[] before, String[] more) {
        String[] all = Arrays.copyOf(before, before.length + 1);
        all[before.length] = more[0];
        return all;
    }

    private static boolean finds(String query) {
        SearchCriteria terms = read(query);
        ListedTransaction listed = new ListedTransaction(
                COMMITTING.id(),
                COMMITTING.createdAt(),
                () -> SampleTransactions.waiting(COMMITTING, Situation.Waits.ACKNOWLEDGEMENTS, 1));
        return terms.mayMatch(listed, NOW) && terms.match(COMMITTING) && terms.match(SLOW);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "state=",
                "state=COMMITTING",
                "outcome=COMMITTED",
                "attention=SLOW",
                "attention=ANY",
                "protocol=TWO_PHASE",
                "participant=bank-a",
                "name=transfer",
                "initiator=shop",
                "label=order:17",
                "label=order=17",
                "label=17",
                "label=shop=a:b",
                "label=a:b",
                "label=order:17&label=shop:a:b",
                "from=2026-01-31T11:59:00Z",
                "to=2026-01-31T11:59:00.001Z",
                "olderThan=PT1M",
                "olderThan=1m",
                "state=committing&outcome=Committed&protocol=two-phase",
                "attention=any",
                "attention=slow",
                "state=COMMITTING&participant=bank-a&olderThan=PT30S&limit=500&cursor="
            })
    void includesATransactionThatMatchesAllFilters(String query) {
        assertThat(finds(query)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "state=COMMITTED",
                "outcome=ABORTED",
                "attention=HEURISTIC",
                "protocol=PAXOS_COMMIT",
                "participant=bank",
                "name=trans",
                "initiator=Shop",
                "cause=TIMEOUT",
                "label=order:18",
                "label=order=18",
                "label=order-17",
                "label=order",
                "label=7",
                "id=vvvvvvvv",
                "label=order:17&label=shop:b",
                "from=2026-01-31T11:59:00.001Z",
                "to=2026-01-31T11:59:00Z",
                "olderThan=PT1M0.001S",
                "olderThan=60001ms",
                "olderThan=2d",
                "state=pre-committing",
                "attention=waits-for-vote"
            })
    void excludesATransactionThatFailsAnyFilter(String query) {
        assertThat(finds(query)).isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "state=DONE | state must be one of ACTIVE, PREPARING,",
                "outcome=commit | outcome must be one of COMMITTED, ABORTED",
                "attention=ALL | attention must be one of ANY, WAITS_FOR_VOTE,",
                "protocol=XA | protocol must be one of TWO_PHASE,",
                "id=abc | id must be a transaction ID, or at least 4 consecutive characters of one",
                "id=order 17 | id must be a transaction ID",
                "label=a:1&label=a:2 | label specifies the key a twice",
                "from=yesterday | from must be an instant such as 2026-01-31T12:00:00Z",
                "from=+1000000000-12-31T23:59:59Z | from must be an instant",
                "olderThan=30 | olderThan must be a duration with a unit, for example 30s",
                "olderThan=999999999999d | olderThan is out of range",
                "olderThan=PT-1S | olderThan must not be negative",
                "limit=0 | limit must be an integer between 1 and 500",
                "limit=501 | limit must be an integer between 1 and 500",
                "cursor=x | cursor must be the value of \"next\" from a previous response",
                "name=a&name=b | name is specified 2 times, but is allowed only once",
                "particpant=bank-a | particpant is not a supported filter; use one of state, outcome,"
            })
    void rejectsAnInvalidParameterAndDescribesTheValidValues(String query, String message) {
        assertThatThrownBy(() -> read(query)).hasMessageStartingWith("The field \"" + message.replaceFirst(" ", "\" "));
    }

    @Test
    void findsATransactionByItsIdOrByTheEndThatTheConsoleShows() {
        String id = COMMITTING.id().toString();
        String end = id.substring(32);

        assertThat(List.of(id, end, "…" + end, " ..." + end.toUpperCase(Locale.ROOT) + " "))
                .allMatch(text -> finds("id=" + text));
    }

    @Test
    void parsesTheCursorAndTheLimitAndDefaultsTheLimitTo50() {
        Position position = new Position(NOW, COMMITTING.id());

        assertThat(read("cursor=" + position).after()).isEqualTo(position);
        assertThat(List.of(read("limit=7").limit(), read("limit=").limit())).containsExactly(7, 50);
    }
}
