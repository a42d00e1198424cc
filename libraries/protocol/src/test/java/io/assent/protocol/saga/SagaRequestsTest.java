package io.assent.protocol.saga;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.assent.protocol.state.Bytes;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests the requests that the simulator does not send: those with participant data, status URLs, changed identities or
 * too much content. Every state is encoded and decoded again.
 */
class SagaRequestsTest {

    private static final long NOW = 1_000;
    private static final SagaId ID = SagaId.of(0, 1, NOW, 1);
    private static final OperatorAction ACTION = new OperatorAction("anna", "Checked", NOW);

    private Saga saga = Saga.start(new Saga.Origin(ID, "a".repeat(32), "http://c"), "trip", NOW, Scope.NO_DEADLINE);

    private SagaChange on(SagaEvent event) {
        SagaChange change = SagaTransition.on(saga, event, ID.incarnation(), NOW);
        saga = SagaCodec.decode(ID, SagaCodec.encode(change.after()));
        assertThat(saga).isEqualTo(change.after());
        return change;
    }

    private static Links links(String name, Relation... others) {
        Map<Relation, String> urls = new EnumMap<>(Relation.class);
        urls.put(Relation.COMPENSATE, "http://p/" + name + "?card=4711");
        for (Relation relation : others) {
            urls.put(relation, "http://p/" + name + "/" + relation.wireName());
        }
        return Links.of(urls);
    }

    private SagaChange join(Links links, String data) {
        return on(new SagaEvent.Join(Scope.ROOT, links, data, Scope.NO_DEADLINE));
    }

    private void cancel() {
        on(new SagaEvent.End(Scope.ROOT, true));
    }

    private void respond(CallbackResult result, String statusUrl) {
        on(new SagaEvent.Responded(Callbacks.due(saga).getFirst(), result, statusUrl, Progress.Attempts.NONE));
    }

    private Participant first() {
        return saga.participants().getFirst();
    }

    private List<EquivalentStep> joinInNewScope(int parent, String service, String call) {
        return joinInNewScope(parent, service, call, "token");
    }

    private List<EquivalentStep> joinInNewScope(int parent, String service, String call, String run) {
        int scope = on(new SagaEvent.Nest(parent, "part", Scope.NO_DEADLINE)).number();
        String link = "http://p" + Links.SDK_PATH + service + "/room/"
                + String.valueOf(scope).repeat(64) + "/compensate";
        on(new SagaEvent.Join(
                scope, Links.of(Map.of(Relation.COMPENSATE, link)), run + " receipt =" + call, Scope.NO_DEADLINE));
        return EquivalentStep.of(saga, saga.participants().getLast());
    }

    /** Joins a step of the run in a nested saga, which then closes. */
    private List<EquivalentStep> book(String run, String call) {
        List<EquivalentStep> equivalents = joinInNewScope(Scope.ROOT, "hotel", call, run);
        int scope = saga.scopes().getLast().number();
        present(run, scope, new SagaEvent.End(scope, false));
        return equivalents;
    }

    private SagaChange present(String run, int scope, SagaEvent request) {
        return on(new SagaEvent.WithReceipts(scope, KnownReceipts.parse(run + " receipt"), false, request));
    }

    private SagaChange succeed(String run) {
        return present(run, Scope.ROOT, new SagaEvent.Tick());
    }

    @Test
    @Tag("S17")
    void successfulRunClaimsOnlyItsOwnStepsAndTheirEquivalents() {
        book("failed", "n-1");
        book("failed", "n-2");
        assertThat(book("repeated", "n-1")).hasSize(1);

        succeed("repeated");

        // Later releases must read these marks.
        assertThat(saga.participants())
                .extracting(Participant::data)
                .containsExactly("failed receipt -n-1", "failed receipt =n-2", "repeated receipt +n-1");
        assertThat(book("next", "n-1")).isEmpty();
        assertThat(book("next", "n-2")).hasSize(1);
        SagaChange duplicate = succeed("repeated");
        assertThat(duplicate.rejection()).isNull();
        assertThat(duplicate.isChanged()).isFalse();
        assertThat(succeed("failed").rejection()).isEqualTo(SagaRejection.UNKNOWN_RECEIPT);
    }

    @Test
    @Tag("S17")
    void onlyItsOwnRunClosesASagaWithAnUnclaimedCopyOfAClaimedStep() {
        book("first", "n-1");
        succeed("first");
        book("late", "n-1");
        SagaEvent close = new SagaEvent.End(Scope.ROOT, false);

        assertThat(on(close).rejection()).isEqualTo(SagaRejection.UNKNOWN_RECEIPT);
        assertThat(present("late", Scope.ROOT, close).rejection()).isNull();
    }

    @Test
    void equivalentStepHasTheSameServiceAndCallAndIsKeptOnceAllItsScopesHaveClosed() {
        assertThat(joinInNewScope(Scope.ROOT, "hotel", "other")).isEmpty();
        assertThat(joinInNewScope(1, "hotel", "call")).isEmpty();
        assertThat(joinInNewScope(Scope.ROOT, "airline", "call")).isEmpty();
        on(new SagaEvent.End(2, false));

        assertThat(joinInNewScope(Scope.ROOT, "hotel", "call"))
                .containsExactly(new EquivalentStep("2".repeat(64), false));
        on(new SagaEvent.End(4, true));
        on(new SagaEvent.End(1, false));
        assertThat(joinInNewScope(Scope.ROOT, "hotel", "call"))
                .containsExactly(new EquivalentStep("2".repeat(64), true));
    }

    @Test
    @Tag("S4")
    void repeatedJoinKeepsTheLinksAndThePositionAndReplacesOnlyNonEmptyData() {
        join(links("room", Relation.COMPLETE), "old");
        join(links("flight"), "");

        assertThat(join(links("room"), "").isChanged()).isFalse();
        assertThat(join(links("room"), "new").number()).isOne();
        assertThat(saga.participants()).extracting(Participant::data).containsExactly("new", "");
    }

    @Test
    @Tag("S4")
    void repeatedJoinAddsMissingLinksButCannotReplaceOne() {
        join(links("room", Relation.FORGET), "");

        assertThat(join(links("room", Relation.COMPLETE), "").rejection()).isNull();
        assertThat(join(links("room").with(Relation.COMPLETE, "http://p/other"), "")
                        .rejection())
                .isNotNull();
        assertThat(first().links()).isEqualTo(links("room", Relation.COMPLETE, Relation.FORGET));
    }

    @Test
    @Tag("S4")
    void repeatedJoinCannotAddALinkToAClosedNestedSaga() {
        int nested = on(new SagaEvent.Nest(Scope.ROOT, "", Scope.NO_DEADLINE)).number();
        on(new SagaEvent.Join(nested, links("room"), "", Scope.NO_DEADLINE));
        on(new SagaEvent.End(nested, false));

        assertThat(on(new SagaEvent.Join(nested, links("room", Relation.COMPLETE), "", Scope.NO_DEADLINE))
                        .rejection())
                .isEqualTo(SagaRejection.WRONG_STATE);
    }

    @Test
    void participantThatJoinsAgainAfterLeavingGetsANewNumber() {
        join(links("room"), "");
        on(new SagaEvent.Leave(Scope.ROOT, links("room").identity()));

        assertThat(join(links("room"), "").number()).isEqualTo(2);
    }

    @Test
    void onlyTheDecidingRequestReplacesTheDataOfItsSender() {
        join(links("room"), "joined");

        on(new SagaEvent.End(Scope.ROOT, true, links("room").identity(), "first", CancelReason.NONE));
        on(new SagaEvent.End(Scope.ROOT, true, links("room").identity(), "second", CancelReason.NONE));

        assertThat(first().data()).isEqualTo("first");
    }

    @Test
    void fullSagaRejectsANewParticipantButAcceptsARepeatedJoin() {
        for (int number = 1; number <= SagaLimits.PARTICIPANTS; number++) {
            assertThat(join(links("step" + number), "").rejection()).isNull();
        }

        assertThat(join(links("extra"), "").rejection()).isEqualTo(SagaRejection.TOO_MANY_PARTICIPANTS);
        assertThat(join(links("step1"), "").rejection()).isNull();
        assertThat(saga.participants()).hasSize(SagaLimits.PARTICIPANTS);
    }

    @Test
    void sagaAtTheTextLimitRejectsAJoinButStillRecordsResponses() {
        int room = SagaLimits.TOTAL_TEXT;
        for (int number = 0; room > 0; number++) {
            Links links = links("step" + number);
            int data = room - links.length() <= SagaLimits.DATA ? room - links.length() : SagaLimits.DATA / 2;
            assertThat(join(links, "x".repeat(data)).rejection()).isNull();
            room -= links.length() + data;
        }

        SagaChange rejected = join(links("extra"), "");
        assertThat(rejected.rejection()).isEqualTo(SagaRejection.TOO_LARGE);
        assertThat(rejected.isChanged()).isFalse();

        cancel();
        respond(CallbackResult.IN_PROGRESS, "http://p/status");
        assertThat(saga.participants().getLast().progress().forget()).isEqualTo(Progress.Forget.OWED);
        assertThat(saga.participants().getLast().links().has(Relation.STATUS)).isFalse();
    }

    @Test
    void statusUrlOfAResponseIsStoredOnlyIfTheParticipantHasNone() {
        join(links("room"), "");
        cancel();

        respond(CallbackResult.IN_PROGRESS, "http://p/first");
        respond(CallbackResult.IN_PROGRESS, "http://p/second");

        assertThat(first().links().url(Relation.STATUS)).isEqualTo("http://p/first");
    }

    @Test
    void finishedSagaKeepsNeitherDataNorQueriesAndNeverChangesAgain() {
        join(links("room", Relation.COMPLETE), "secret");
        cancel();
        respond(CallbackResult.FINISHED, null);

        assertThat(saga.phase()).isEqualTo(SagaPhase.FINISHED);
        assertThat(first().data()).isEmpty();
        assertThat(first().links().urls()).containsExactly(Map.entry(Relation.COMPENSATE, "http://p/room"));
        assertThat(on(new SagaEvent.Relink(1, links("room"))).rejection()).isEqualTo(SagaRejection.WRONG_STATE);
        assertThat(on(new SagaEvent.Settle(1, true, ACTION)).rejection()).isEqualTo(SagaRejection.NOTHING_TO_RESOLVE);
    }

    @Test
    void participantCannotTakeTheIdentityOfAnother() {
        join(links("room"), "");
        join(links("flight"), "");

        assertThat(on(new SagaEvent.Relink(1, links("flight"))).rejection())
                .isEqualTo(SagaRejection.DUPLICATE_PARTICIPANT);
        assertThat(on(new SagaEvent.Relink(1, links("hotel"))).rejection()).isNull();
        assertThat(first().links()).isEqualTo(links("hotel"));
    }

    @Test
    @Tag("S11")
    void failedParticipantCanMoveButCannotDropItsForgetLink() {
        join(links("room", Relation.FORGET), "");
        cancel();
        respond(CallbackResult.FAILED, null);

        assertThat(on(new SagaEvent.Relink(1, links("hotel"))).rejection()).isEqualTo(SagaRejection.WRONG_STATE);
        assertThat(on(new SagaEvent.Relink(1, links("hotel", Relation.FORGET))).rejection())
                .isNull();
        assertThat(on(new SagaEvent.Retry(1)).rejection()).isEqualTo(SagaRejection.FORGOTTEN);
    }

    @Test
    @Tag("S11")
    void repeatedSettlementDoesNotAbandonTheRequestToForget() {
        join(links("room", Relation.FORGET), "");
        cancel();
        respond(CallbackResult.FAILED, null);
        on(new SagaEvent.Settle(1, true, ACTION));

        assertThat(on(new SagaEvent.Settle(1, true, ACTION)).isChanged()).isFalse();
        assertThat(Callbacks.due(saga)).containsExactly(new Callback(1, Relation.FORGET, null));
    }

    @Test
    void handleOpensOnlyAnExistingScopeWithTheRightSecret() {
        SagaHandle handle = saga.handle(Scope.ROOT);

        assertThat(SagaHandle.parse(handle.segment())).contains(handle);
        assertThat(handle.opens(saga)).isTrue();
        assertThat(handle.toString()).doesNotContain(handle.secret());
        assertThat(saga.handle(1).opens(saga)).isFalse();
        assertThat(new SagaHandle(ID, Scope.ROOT, "b".repeat(32)).opens(saga)).isFalse();
    }

    @Test
    void rowOfALaterFormatIsRejectedWithTheRemedy() {
        byte[] row = SagaCodec.encode(saga).toByteArray();
        row[Long.BYTES]++;

        assertThatIllegalArgumentException()
                .isThrownBy(() -> SagaCodec.decode(ID, Bytes.of(row)))
                .withMessageContaining("run a newer version");
    }
}
