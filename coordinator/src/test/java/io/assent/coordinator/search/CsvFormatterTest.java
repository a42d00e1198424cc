package io.assent.coordinator.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.coordinator.leader.Transaction;
import io.assent.coordinator.rest.Views;
import io.assent.protocol.api.FoundTransactionView;
import io.assent.protocol.api.MissingNodeView;
import io.assent.protocol.api.TransactionsView;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that search results are exported as CSV in which a spreadsheet evaluates no formula. */
class CsvFormatterTest {

    private static String nameAsCell(String name) {
        Transaction sample = SampleTransactions.transaction(Transaction.State.COMMITTED);
        Transaction named = new Transaction(
                sample.id(),
                sample.state(),
                sample.outcome(),
                null,
                List.of(),
                List.of(),
                new Transaction.Description(name, null, Map.of()),
                1,
                0,
                0,
                0,
                0);
        FoundTransactionView found = FoundTransactionView.of(Views.of(named), null, null);
        String table = CsvFormatter.of(new TransactionsView(List.of(found), null, List.of()));
        String line = table.substring(table.indexOf("\r\n") + 2);
        return line.substring(sample.id().toString().length() + 1, line.indexOf(",COMMITTED"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"=1+1", "+1", "-1", "@SUM(A1)", "\tx", " =1+1", "＝1+1", "＋1", "－1", "＠SUM(A1)"})
    void prefixesAValueThatLooksLikeAFormulaWithAnApostrophe(String name) {
        assertThat(nameAsCell(name)).isEqualTo("'" + name);
    }

    @ParameterizedTest
    @ValueSource(strings = {"=1+1", "+1", "-1", "@SUM(A1)", "  =1+1", "＝1+1"})
    void neutralizesAFormulaAfterASeparatorOrALineBreak(String formula) {
        assertThat(nameAsCell("x;" + formula)).isEqualTo("x;'" + formula);
        assertThat(nameAsCell("x\t" + formula)).isEqualTo("x\t'" + formula);
        assertThat(nameAsCell("x\r" + formula)).isEqualTo("\"x\r'" + formula + '"');
        assertThat(nameAsCell("\n" + formula)).isEqualTo("\"'\n'" + formula + '"');
    }

    @Test
    void neutralizesEveryFormulaInAValue() {
        assertThat(nameAsCell("=1;=2;\"=3")).isEqualTo("\"'=1;'=2;'\"\"=3\"");
    }

    @ParameterizedTest
    @ValueSource(strings = {"a-b", "a=b", "a; b", "a;", "anna@example.org"})
    void leavesTextWithoutAFormulaUnchanged(String name) {
        assertThat(nameAsCell(name)).isEqualTo(name);
    }

    @Test
    void quotesValuesThatContainCommasQuotesOrLineBreaks() {
        assertThat(nameAsCell("a,b")).isEqualTo("\"a,b\"");
        assertThat(nameAsCell("say \"b\"\nc")).isEqualTo("\"say \"\"b\"\"\nc\"");
        assertThat(nameAsCell("=\"a\"")).isEqualTo("\"'=\"\"a\"\"\"");
        assertThat(nameAsCell("plain text")).isEqualTo("plain text");
    }

    @Test
    void appendsNoticesWhenNodesAreMissingOrMoreResultsExist() {
        String table = CsvFormatter.of(
                new TransactionsView(List.of(), "1-x", List.of(new MissingNodeView("n2", "It answered 404."))));

        assertThat(table.lines().skip(1))
                .containsExactly(
                        ",".repeat(13) + "This table may be incomplete. n2: It answered 404.",
                        ",".repeat(13) + "More results are available. Search again with cursor=1-x");
    }
}
