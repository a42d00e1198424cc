package io.assent.participant.internal.xa.branch;

import static io.assent.participant.internal.xa.branch.FakeCoordinator.abort;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.commit;
import static io.assent.participant.internal.xa.branch.FakeCoordinator.prepare;
import static org.assertj.core.api.Assertions.assertThat;

import io.assent.launcher.Jvm;
import io.assent.launcher.Ports;
import io.assent.launcher.Server;
import io.assent.participant.internal.action.ActionWorker;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.FullTierTest;
import io.assent.protocol.Member;
import io.assent.protocol.Protocol;
import io.assent.protocol.SystemTest;
import io.assent.protocol.TransactionId;
import io.assent.protocol.message.Message;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Tests that every action is completed after a crash. An action makes a reservation in another system, which the SDK
 * confirms after a commit or cancels after an abort.
 *
 * <p>Each test starts one action for each combination of protocol and crash point, and then kills the process. A second
 * instance, with {@code assent.actions.paused=true}, recovers the branches. A third instance then finds the pending
 * actions in the database and completes them.
 */
class ActionCrashTest {

    /** How far the coordinator has taken the transaction at the time of the kill, and how it decides. */
    private enum Progress {
        CALL_RUNNING,
        CALL_COMPLETED,
        PREPARED_THEN_ABORTED,
        PREPARED_THEN_COMMITTED,
        PRE_COMMITTED,
        COMMIT_SENT,
        ABORT_SENT
    }

    /**
     * A step at which the process dies.
     *
     * @param calls the handler's calls in both processes together
     */
    private record Point(Progress progress, String step, String calls) {}

    private record Case(Point point, TransactionId transaction) {}

    private static final String NO_STEP = "none";

    private static final List<Point> POINTS = List.of(
            new Point(Progress.CALL_RUNNING, "before-writeIntent", ""),
            new Point(Progress.CALL_RUNNING, "after-writeIntent", "cancel"),
            new Point(Progress.CALL_RUNNING, "after-reserve", "reserve cancel"),
            new Point(Progress.CALL_RUNNING, "after-writeResult", "reserve cancel"),
            new Point(Progress.CALL_COMPLETED, NO_STEP, "reserve cancel"),
            new Point(Progress.PREPARED_THEN_ABORTED, NO_STEP, "reserve cancel"),
            new Point(Progress.PREPARED_THEN_COMMITTED, NO_STEP, "reserve confirm"),
            new Point(Progress.PRE_COMMITTED, NO_STEP, "reserve confirm"),
            new Point(Progress.COMMIT_SENT, "before-claim", "reserve confirm"),
            new Point(Progress.COMMIT_SENT, "before-confirm", "reserve confirm"),
            new Point(Progress.COMMIT_SENT, "after-confirm", "reserve confirm confirm"),
            new Point(Progress.COMMIT_SENT, "after-delete", "reserve confirm"),
            new Point(Progress.ABORT_SENT, "after-hasBranchEnded", "reserve cancel"),
            new Point(Progress.ABORT_SENT, "before-cancel", "reserve cancel"),
            new Point(Progress.ABORT_SENT, "after-cancel", "reserve cancel cancel"),
            new Point(Progress.ABORT_SENT, "after-delete", "reserve cancel"));

    @TempDir
    Path folder;

    @AutoClose
    private final FakeCoordinator coordinator = new FakeCoordinator(2599);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    @AutoClose("kill")
    private Server victim;

    /** The process that is killed. Its arguments are properties. */
    public static void main(String[] arguments) {
        SpringApplication.run(ActionApplication.class, arguments);
    }

    @AfterEach
    void closeClient() {
        http.shutdownNow();
    }

    @Test
    @SystemTest
    void actionsFollowTheOutcomeAfterACrashAtAnyStepOnPostgres() {
        crashAtEveryStep(DatabaseServer.postgres().newDatabase());
    }

    @Test
    @FullTierTest
    void actionsFollowTheOutcomeAfterACrashAtAnyStepOnH2() {
        crashAtEveryStep(null);
    }

    @Test
    @FullTierTest
    void actionsFollowTheOutcomeAfterACrashAtAnyStepOnMariaDb() {
        crashAtEveryStep(DatabaseServer.mariaDb().newDatabase());
    }

    @Test
    @FullTierTest
    void actionsFollowTheOutcomeAfterACrashAtAnyStepOnMySql() {
        crashAtEveryStep(DatabaseServer.mySql().newDatabase());
    }

    private void crashAtEveryStep(@Nullable String serverUrl) {
        startVictim(serverUrl);
        ActionSteps steps = new ActionSteps(folder.resolve("calls"));
        List<Case> cases = new ArrayList<>();
        for (Protocol protocol : Protocol.values()) {
            POINTS.stream()
                    .filter(point -> point.progress() != Progress.PRE_COMMITTED || protocol.preCommits())
                    .forEach(point -> cases.add(new Case(point, coordinator.transaction(protocol))));
        }
        List<Message> decisions =
                cases.stream().flatMap(next -> advance(next).stream()).toList();
        coordinator.send(endpoint(), List.of(), decisions.toArray(Message[]::new));
        for (Case next : cases) {
            ActionFixture.await()
                    .alias(next.toString())
                    .until(() -> next.point().step().equals(NO_STEP) || steps.hasStopped(next.transaction()));
        }
        victim.kill();

        for (Case next : cases) {
            String outcome = next.point().calls().endsWith("confirm") ? "COMMITTED" : "ABORTED";
            coordinator.stubOutcome(next.transaction(), Bank.ID, outcome);
        }
        String[] settings = ActionApplication.settings(
                folder, serverUrl, ActionApplication.WITHOUT_JPA, "assent.actions.paused=true");
        try (Bank paused = Bank.start(coordinator, folder, ActionApplication.class, settings)) {
            // Recovery completes the branches. The victim's distant retry times are then brought forward.
            Member member =
                    paused.bean(ParticipantIdentity.class).memberVotingNo().member();
            cases.stream() // Without COMMIT, a pre-committed branch would wait ten seconds for its peers.
                    .filter(next -> next.transaction().protocol().preCommits())
                    .filter(next -> next.point().calls().endsWith("confirm"))
                    .forEach(next -> coordinator.send(paused.endpoint(), commit(next.transaction(), member)));
            ActionFixture.await().until(() -> paused.branches().listPrepared().isEmpty());
            paused.bean(JdbcTemplate.class).update("UPDATE assent_action SET next_attempt_at = 0");
            TransactionId unconfirmed = cases.stream()
                    .filter(next -> next.point().step().equals("before-claim"))
                    .findFirst()
                    .orElseThrow()
                    .transaction();
            assertThat(coordinator.send(paused.endpoint(), commit(unconfirmed, member)))
                    .isEmpty();
            assertThat(steps.callsOf(unconfirmed)).containsExactly("reserve");
        }
        verifyCompletion(serverUrl, cases, steps);
    }

    private void verifyCompletion(@Nullable String serverUrl, List<Case> cases, ActionSteps steps) {
        String[] settings = ActionApplication.settings(
                folder,
                serverUrl,
                ActionApplication.WITHOUT_JPA,
                "assent.actions.scan-interval=1m",
                "assent.actions.max-retry-delay=1m");
        try (Bank restarted = Bank.start(coordinator, folder, ActionApplication.class, settings)) {
            ActionFixture.await().until(() -> restarted.bean(ActionWorker.class).pending(), List::isEmpty);
            assertThat(restarted.bean(JdbcTemplate.class).queryForList("SELECT * FROM assent_action_result"))
                    .isEmpty();
        }
        SoftAssertions.assertSoftly(softly ->
                cases.forEach(next -> softly.assertThat(String.join(" ", steps.callsOf(next.transaction())))
                        .as("%s under %s", next.point(), next.transaction().protocol())
                        .isEqualTo(next.point().calls())));
    }

    private void startVictim(@Nullable String serverUrl) {
        Map<String, Object> settings = Bank.settings(
                Bank.database(folder),
                coordinator.url(),
                ActionApplication.settings(
                        folder,
                        serverUrl,
                        ActionApplication.WITHOUT_JPA,
                        "server.port=",
                        "server.address=",
                        "assent.participant.connections=50",
                        "assent.participant.lookup.after=1h",
                        "assent.participant.lookup.longest=1h",
                        "assent.actions.concurrency=50",
                        "assent.actions.scan-interval=1h",
                        "assent.actions.max-retry-delay=1h"));
        List<String> arguments = settings.entrySet().stream()
                .map(setting -> "--" + setting.getKey() + "=" + setting.getValue())
                .toList();
        victim = Server.springBoot("victim", Jvm.mainClass(ActionCrashTest.class), arguments, folder);
        victim.start();
        ActionFixture.await().until(() -> !victim.isStarting());
        assertThat(Ports.isOpen(victim.url().getHost(), victim.url().getPort()))
                .as(victim::logTail)
                .isTrue();
    }

    /** Takes the transaction up to its decision, and returns the decision if the victim is to receive it. */
    private Optional<Message> advance(Case next) {
        TransactionId transaction = next.transaction();
        Progress progress = next.point().progress();
        CompletableFuture<HttpResponse<String>> call = http.sendAsync(
                HttpRequest.newBuilder(URI.create(victim.url() + "/orders/" + transaction + "/"
                                + next.point().step()))
                        .headers("Assent-Transaction", transaction.toString(), "Assent-Timeout", "PT300S")
                        .POST(HttpRequest.BodyPublishers.noBody())
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        if (progress == Progress.CALL_RUNNING) {
            return Optional.empty();
        }
        Member member = BankProcess.member(call.join());
        if (progress != Progress.CALL_COMPLETED) {
            assertThat(coordinator
                            .send(endpoint(), prepare(transaction, member))
                            .orElseThrow()
                            .vote())
                    .isEqualTo("YES");
        }
        if (progress == Progress.PRE_COMMITTED) {
            Message preCommit = new Message.PreCommit(transaction, Bank.ID, transaction.birthTerm(), List.of(member));
            assertThat(coordinator.send(endpoint(), preCommit).orElseThrow().type())
                    .isEqualTo("ACK");
        }
        return switch (progress) {
            case COMMIT_SENT -> Optional.of(commit(transaction, member));
            case ABORT_SENT -> Optional.of(abort(transaction, Bank.ID));
            default -> Optional.empty();
        };
    }

    private String endpoint() {
        return victim.url() + "/assent/v1/branches";
    }
}
