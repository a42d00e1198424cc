package io.assent.system.resolver;

import static io.assent.system.resolver.LossFixture.LOST;
import static io.assent.system.resolver.LossFixture.OK;
import static io.assent.system.resolver.LossFixture.USAGE;
import static io.assent.system.resolver.LossFixture.ids;
import static io.assent.system.resolver.LossFixture.sql;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.assent.launcher.BankDatabase;
import io.assent.launcher.Command;
import io.assent.launcher.Directories;
import io.assent.launcher.Engine;
import io.assent.launcher.HttpServers;
import io.assent.launcher.Server;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Protocol;
import io.assent.protocol.TransactionId;
import io.assent.protocol.api.CommitsView;
import io.assent.protocol.saga.Links;
import io.assent.system.PlainHttp;
import io.assent.system.Timeouts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.core.io.ClassPathResource;
import tools.jackson.databind.JsonNode;

/** Tests {@code assent lost-commits} on PostgreSQL and MariaDB servers that are restored from copies of their files. */
@FullTierTest
class LostCommitsIT {

    private static final String COMPENSATED_ROW = "c".repeat(64);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    @AutoClose
    private LossFixture fixture;

    @Test
    void listsExactlyWhatARestoreHasLost() throws IOException, SQLException {
        fixture = new LossFixture(directory);
        fixture.start(List.of("n1"), "--assent.lra.url=http://127.0.0.1:0/lra-coordinator");
        fixture.transfer(4);
        String prepared = fixture.prepare(Protocol.TWO_PHASE);
        String saga = recordSteps();
        copyFiles("", ".backup");
        fixture.end(prepared, "commit", "COMMITTED");
        fixture.transfer(8);
        fixture.end(fixture.prepare(Protocol.TWO_PHASE), "abort", "ABORTED");
        compensate(saga);
        List<String> booked = sql(fixture.postgres, "SELECT id FROM booking");
        fixture.resolvers.values().forEach(Server::kill);
        String inFlight = commitWithoutResolvers();
        for (BankDatabase database : fixture.databases) {
            assertThat(fixture.run(OK, database, database.bank()))
                    .contains("checked: 14. Missing: 0. Lost compensations: 0.", "Saga steps", "do not know: 1.");
        }

        copyFiles(".backup", "");

        for (BankDatabase database : fixture.databases) {
            List<String> lost = new ArrayList<>(booked);
            lost.removeAll(sql(database, "SELECT id FROM booking"));
            lost.remove(prepared);
            lost.add(inFlight);
            JsonNode report = fixture.report(LOST, database, database.bank());
            assertThat(ids(report, "LOST")).hasSize(9).hasSameElementsAs(lost);
            assertThat(ids(report, "PREPARED")).containsExactly(prepared);
            assertThat(report.required("compensations").findValuesAsString("rowId"))
                    .containsExactly(COMPENSATED_ROW);
            fixture.assertDescribed(report, database.bank().equals("payer") ? "payee" : "payer");
        }
        assertOthersHaveKeptOnly(prepared);
        assertRepairsAreNotListedAsLost(inFlight);
        assertOtherDatabasesAreRejected();
        assertThat(fixture.get("/v1/cluster/groups/0/commits?after=x&limit=0").findValuesAsString("field"))
                .containsExactlyInAnyOrder("participant", "after", "limit");
    }

    private void assertOthersHaveKeptOnly(String prepared) {
        String[] both = fixture.databases.stream()
                .map(database -> "--database=" + database.clientUrl())
                .toArray(String[]::new);
        for (BankDatabase database : fixture.databases) {
            assertThat(fixture.report(LOST, database, database.bank(), both).required("transactions"))
                    .hasSize(10)
                    .allSatisfy(each -> assertThat(each.required("others"))
                            .map(JsonNode::asString)
                            .containsExactly(each.required("id").asString().equals(prepared) ? "KEPT" : "LOST"));
        }
    }

    /** Kills both servers, copies their data directories from one suffix to another, and starts them again. */
    private void copyFiles(String from, String to) throws IOException {
        for (BankDatabase database : fixture.databases) {
            database.server().kill();
            Directories.delete(directory.resolve(database.bank() + to));
            Command.of("cp", "-a", database.bank() + from, database.bank() + to)
                    .in(directory)
                    .output();
            database.server().start();
        }
        fixture.databases.forEach(BankDatabase::awaitUp);
    }

    /** Hands over both votes, so that the transaction commits while its branches stay prepared. */
    private String commitWithoutResolvers() throws IOException, SQLException {
        String id = fixture.prepare(Protocol.TWO_PHASE);
        List<Map<String, Object>> branches =
                List.of(new HashMap<>(fixture.branch("payer", 1)), new HashMap<>(fixture.branch("payee", 1)));
        branches.forEach(branch -> branch.put("vote", "YES"));
        Map<String, ?> request = Map.of("await", "DECISION", "branches", branches);
        await().atMost(Timeouts.CONDITION)
                .until(
                        () -> fixture.post("/v1/transactions/" + id + "/commit", request),
                        response -> response.path("state").asString().equals("COMMITTING"));
        return id;
    }

    /** Records a step of a saga, which it returns, one of a saga that stays active, and one of an unknown saga. */
    private String recordSteps() throws IOException, SQLException {
        String saga = startSaga();
        String active = startSaga();
        join(active, fixture.nodes.getFirst().url().getPort(), "a".repeat(64));
        for (BankDatabase database : fixture.databases) {
            String engine = database.engine() == Engine.POSTGRES ? "postgresql" : "mariadb";
            sql(
                    database,
                    new ClassPathResource("io/assent/participant/schema/" + engine + "-sagas.sql")
                            .getContentAsString(StandardCharsets.UTF_8));
            String insert = "INSERT INTO assent_saga_step VALUES ('%s', '%s', 'reserve', '{}', '{}', 1)";
            sql(database, insert.formatted(COMPENSATED_ROW, saga.substring(0, 46)));
            sql(database, insert.formatted("a".repeat(64), active.substring(0, 46)));
            sql(database, insert.formatted("b".repeat(64), "0".repeat(44) + "-0"));
        }
        return saga;
    }

    private String lra(String path) {
        return fixture.nodes.getFirst().url() + "/lra-coordinator/" + path;
    }

    private String startSaga() throws IOException {
        String url = PlainHttp.post(lra("start?ClientID=trip"), "")
                .headers()
                .firstValue("Location")
                .orElseThrow();
        return url.substring(url.lastIndexOf('/') + 1);
    }

    private void join(String saga, int port, String row) throws IOException {
        String link = "<http://127.0.0.1:%d%spayer/reserve/%s/compensate>; rel=compensate"
                .formatted(port, Links.SDK_PATH, row);
        var response = PlainHttp.send("PUT", lra(saga), link);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }

    /** Acts as the service of the step, which deletes the row and confirms the compensation. */
    private void compensate(String saga) throws IOException, SQLException {
        HttpServer service = HttpServers.onFreePort();
        service.createContext("/", exchange -> {
            exchange.getResponseHeaders().add("Assent-Callback", "done");
            exchange.sendResponseHeaders(200, -1);
            exchange.close();
        });
        service.start();
        try {
            join(saga, service.getAddress().getPort(), COMPENSATED_ROW);
            for (BankDatabase database : fixture.databases) {
                sql(database, "DELETE FROM assent_saga_step WHERE step_id = '" + COMPENSATED_ROW + "'");
            }
            await().atMost(Timeouts.CONDITION)
                    .until(
                            () -> PlainHttp.send("PUT", lra(saga + "/cancel"), "")
                                    .body(),
                            body -> body.contains("Cancelled"));
        } finally {
            service.stop(0);
        }
    }

    private void assertRepairsAreNotListedAsLost(String resolved) throws IOException, SQLException {
        fixture.post(
                "/v1/transactions/" + resolved + "/resolution",
                Map.of("branch", "payer", "outcome", "COMMITTED", "by", "anna", "reason", "booked"));
        JsonNode first = fixture.report(LOST, fixture.postgres, "payer", "--limit=5");
        JsonNode second = fixture.report(
                LOST,
                fixture.postgres,
                "payer",
                "--limit=5",
                "--cursor=" + first.required("next").asString());
        assertThat(second.required("next").isNull()).isTrue();
        List<String> lost = Stream.of(first, second)
                .flatMap(page -> ids(page, "LOST").stream())
                .toList();
        assertThat(lost).hasSize(8).doesNotHaveDuplicates().doesNotContain(resolved);

        // The last one is repaired as the manual says. The record of the first one expires.
        sql(fixture.postgres, "INSERT INTO assent_branch VALUES ('" + lost.getLast() + "', 'payer', 'C')");
        TransactionId expired = TransactionId.parse(lost.getFirst());
        sql(
                fixture.postgres,
                "INSERT INTO assent_meta VALUES ('horizon:%s', '%s')"
                        .formatted(expired.incarnationText(), CommitsView.positionOf(expired)));

        assertThat(fixture.run(LOST, fixture.postgres, "payer"))
                .containsPattern(
                        resolved + " +RESOLVED +\\S+Z +payee=UNKNOWN +transfer +order=" + fixture.orders.get(resolved))
                .contains(lost.subList(1, 7))
                .contains(COMPENSATED_ROW, "already expired in the database")
                .doesNotContain(lost.getFirst(), lost.getLast());
    }

    private void assertOtherDatabasesAreRejected() throws SQLException {
        assertThat(fixture.run(USAGE, fixture.postgres, "payee")).contains("belong to \"payer\"");
        assertThat(fixture.run(USAGE, fixture.postgres, "payer", "--table-schema=a\"b"))
                .contains("no assent_ tables");
        sql(fixture.postgres, "UPDATE assent_meta SET meta_value = 'other' WHERE meta_key LIKE 'incarnation:%'");
        assertThat(fixture.run(USAGE, fixture.postgres, "payer")).contains("another cluster");
    }
}
