package io.assent.system.compliance;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.compliance.Scenario;
import io.assent.protocol.Repository;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * A defect that is planted in the manual's participant or in the counter service around it.
 *
 * @param observation a part of the violation that the scenario must report
 * @param timesOut whether the kit finds the defect by waiting in vain
 */
record Defect(Scenario scenario, String description, String observation, boolean timesOut, List<Edit> edits) {

    static final Path EXAMPLE = Repository.path("docs/examples/participant.py");
    static final Path COUNTER = Path.of("src", "test", "resources", "compliance", "counter.py");

    private static final Edit ENLIST_ONCE =
            new Edit("if not self.enlist(transaction):", "if branch.calls == 0 and not self.enlist(transaction):");
    private static final Edit IGNORE_COUNT = new Edit(" and message.get(\"calls\") == self.calls", "");
    private static final Edit LOSE_OPEN_BRANCHES = atStartup("DELETE FROM branch WHERE state = 'WORKING'");

    static final List<Defect> ALL = List.of(
            fails(
                    Scenario.COMMIT,
                    "commits when it votes",
                    "The counter is 5 instead of 0",
                    new Edit("\"PREPARED\" if matches", "\"COMMITTED\" if matches"),
                    new Edit("matches and self.state == \"PREPARED\"", "matches")),
            stalls(
                    Scenario.OUTAGE,
                    "presumes abort if a lookup fails",
                    "There is no reply to COMMIT",
                    new Edit("outcomes or []", "outcomes or [{**b, \"outcome\": \"ABORTED\"} for b in branches]")),
            fails(
                    Scenario.TRUNCATED_LOOKUP,
                    "does not catch an incomplete read",
                    "The service has exited",
                    new Edit("OSError, HTTPException,", "OSError,")),
            stalls(
                    Scenario.LOST_COMMIT,
                    "ignores the outcome COMMITTED",
                    "The committed work is missing",
                    new Edit("if outcome == \"COMMITTED\":", "if False:")),
            stalls(
                    Scenario.LOST_ABORT,
                    "ignores the outcome ABORTED",
                    "The counter is still locked",
                    new Edit("elif outcome == \"ABORTED\":", "elif False:")),
            stalls(
                    Scenario.ABANDONED_BRANCH,
                    "looks up only prepared branches",
                    "The counter is still locked",
                    new Edit("IN ('WORKING', 'PREPARED') AND calls", "= 'PREPARED' AND calls")),
            fails(
                    Scenario.PAXOS_COMMIT,
                    "accepts only TWO_PHASE",
                    "The transaction aborted",
                    new Edit("matches = ", "matches = message[\"protocol\"] == \"TWO_PHASE\" and ")),
            stalls(
                    Scenario.SINGLE_BRANCH,
                    "reports one-phase without supporting it",
                    "no valid reply",
                    new Edit(";calls=", ";one-phase;calls=")),
            fails(
                    Scenario.ABORT,
                    "keeps aborted work",
                    "The counter is 5 instead of 0",
                    new Edit("AND state = 'COMMITTED'", "AND state IN ('COMMITTED', 'ABORTED')")),
            stalls(
                    Scenario.ABORT_AFTER_VOTE,
                    "acknowledges ABORT but stays prepared",
                    "The counter is still locked",
                    new Edit(
                            "self.state = \"ABORTED\"",
                            "self.state = \"PREPARED\" if self.state == \"PREPARED\" else \"ABORTED\"")),
            fails(
                    Scenario.DUPLICATE_MESSAGES,
                    "applies each COMMIT",
                    "instead of 5",
                    new Edit(
                            "self.state = \"COMMITTED\"",
                            "self.bolts += 5 * (self.state == \"COMMITTED\"); self.state = \"COMMITTED\"")),
            fails(
                    Scenario.DELAYED_PREPARE,
                    "prepares an aborted branch",
                    "voted YES after",
                    new Edit("if self.state == \"WORKING\":", "if True:")),
            fails(
                    Scenario.UNKNOWN_COMMIT,
                    "acknowledges every COMMIT",
                    "that it never had",
                    new Edit("if self.state not in (\"PREPARED\", \"COMMITTED\"):", "if False:")),
            fails(
                    Scenario.WRONG_SECRET,
                    "checks only a secret that is present",
                    "with no secret",
                    new Edit("if SECRET and hmac", "if not received or hmac")),
            fails(
                    Scenario.MALFORMED_ID,
                    "validates only a prefix of the ID",
                    "instead of 4xx",
                    new Edit("re.fullmatch", "re.match")),
            fails(
                    Scenario.CALL_AFTER_VOTE,
                    "works in a prepared branch",
                    "A call succeeded after the vote",
                    acceptCallsIn("PREPARED"),
                    ENLIST_ONCE),
            fails(
                    Scenario.CALL_AFTER_COMMIT,
                    "works in a committed branch",
                    "A call succeeded after the commit",
                    acceptCallsIn("COMMITTED"),
                    ENLIST_ONCE),
            fails(
                    Scenario.CALL_AFTER_ABORT,
                    "works in an aborted branch",
                    "A call succeeded after the abort",
                    acceptCallsIn("ABORTED"),
                    ENLIST_ONCE),
            stalls(
                    Scenario.SECOND_CALL,
                    "overwrites the first call",
                    "The committed work is missing",
                    new Edit("bolts += quantity", "bolts = quantity")),
            fails(
                    Scenario.CALL_LOOP,
                    "stops counting at the second call",
                    "The transaction aborted",
                    new Edit("branch.calls += 1", "branch.calls = min(2, branch.calls + 1)")),
            fails(
                    Scenario.FAILED_LATER_CALL,
                    "keeps the work of a failed later call",
                    "The counter is 10 instead of 5",
                    new Edit("raise RuntimeError(\"The caller asked for a failure\")", "response.status = 500")),
            fails(Scenario.DUPLICATE_CALL, "ignores the call count", "The counter is 10 instead of 5", IGNORE_COUNT),
            fails(
                    Scenario.FAILED_CALL,
                    "keeps the work of a failed call",
                    "The counter is 5 instead of 0",
                    new Edit("raise RuntimeError(\"The caller asked for a failure\")", "response.status = 500")),
            stalls(
                    Scenario.CAUGHT_ERROR,
                    "votes YES after the database has discarded the work",
                    "The committed work is missing",
                    new Edit("SELECT * FROM missing", "UPDATE branch SET bolts = 0")),
            fails(
                    Scenario.STRAY_COMMIT,
                    "lets the handler commit the branch",
                    "The counter is 5 instead of 0",
                    new Edit("db.commit()", "db.execute(\"UPDATE branch SET state = 'COMMITTED'\")")),
            fails(
                    Scenario.LOST_HEADER,
                    "does not enlist",
                    "committed without the branch",
                    new Edit("if not self.enlist(transaction):", "if False:")),
            fails(
                    Scenario.CACHED_RESPONSE,
                    "names no transaction",
                    "does not name the transaction",
                    new Edit(";transaction=", ";other=")),
            fails(
                    Scenario.FAILED_ENLIST,
                    "ignores the result of enlisting",
                    "could not enlist",
                    new Edit("\"participant\") is not None", "\"participant\") or True")),
            stalls(
                    Scenario.CONTENTION,
                    "waits for a lock on its only connection",
                    "There is no reply to COMMIT",
                    new Edit(
                            "return Response(409, {\"title\": \"The counter is locked\"})",
                            "example.threading.Event().wait()")),
            stalls(
                    Scenario.KILL_BEFORE_PREPARE,
                    "votes YES for a lost branch",
                    "The committed work is missing",
                    LOSE_OPEN_BRANCHES,
                    new Edit("matches = ", "matches = self.calls == 0 or ")),
            stalls(
                    Scenario.KILL_BETWEEN_CALLS,
                    "reopens a lost branch unnoticed",
                    "The committed work is missing",
                    LOSE_OPEN_BRANCHES,
                    IGNORE_COUNT),
            stalls(
                    Scenario.KILL_BEFORE_COMMIT,
                    "loses prepared branches",
                    "The committed work is missing",
                    atStartup("DELETE FROM branch WHERE state = 'PREPARED'")),
            fails(
                    Scenario.KILL_BEFORE_ABORT,
                    "presumes commit at startup",
                    "The counter is 5 instead of 0",
                    atStartup("UPDATE branch SET state = 'COMMITTED' WHERE state = 'PREPARED'")),
            fails(
                    Scenario.KILL_AFTER_ACK,
                    "stores nothing durably",
                    "The counter is 0 instead of 5",
                    new Edit("store = Store(sys.argv[1])", "store = Store(\":memory:\")")));

    record Edit(String original, String replacement) {}

    private static Defect fails(Scenario scenario, String description, String observation, Edit... edits) {
        return new Defect(scenario, description, observation, false, List.of(edits));
    }

    private static Defect stalls(Scenario scenario, String description, String observation, Edit... edits) {
        return new Defect(scenario, description, observation, true, List.of(edits));
    }

    private static Edit atStartup(String sql) {
        return new Edit("Store(sys.argv[1])", "Store(sys.argv[1]); store.db.executescript(\"" + sql + "\")");
    }

    private static Edit acceptCallsIn(String state) {
        return new Edit("branch.state != \"WORKING\"", "branch.state not in ('WORKING', '" + state + "')");
    }

    /** Writes the defective service into the directory, and returns the command that starts it. */
    String plant(Path directory) throws IOException {
        String sources = Files.readString(EXAMPLE) + Files.readString(COUNTER);
        edits.forEach(edit -> assertThat(sources).containsOnlyOnce(edit.original()));
        for (Path file : List.of(EXAMPLE, COUNTER)) {
            String text = Files.readString(file);
            for (Edit edit : edits) {
                text = text.replace(edit.original(), edit.replacement());
            }
            Files.writeString(directory.resolve(file.getFileName()), text);
        }
        return "cd '" + directory + "' && exec python3 counter.py counter.db";
    }
}
