package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.sagas.FakeLraCoordinator.Lra;
import io.assent.protocol.SystemTest;
import java.net.URI;
import java.time.DayOfWeek;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.client.RestClient;

/** Tests the steps of the {@link Desk}, which have several parameters and return a {@code ResponseEntity}. */
@SystemTest
class ControllerStepTest extends HotelFixture {

    private static final String SALT = "\"[0-9a-f-]{36}\\.\"";

    @Override
    String newDatabase() {
        return Hotel.newH2Database();
    }

    private ResponseEntity<String> post(String path) {
        return service.getBean(RestClient.Builder.class)
                .build()
                .post()
                .uri(url(path))
                .header("Clerk", "eve")
                .header("Password", "secret-" + UUID.randomUUID())
                .contentType(MediaType.APPLICATION_JSON)
                .body(ADA)
                .retrieve()
                .onStatus(status -> true, (request, response) -> {})
                .toEntity(String.class);
    }

    private ResponseEntity<String> post(Lra saga, String path) {
        return sagas.call(saga.url, () -> post(path));
    }

    @Test
    void compensationReceivesItsArgumentsByNameAndTheBodyOfTheResponse() {
        failSagaAfter(() -> post("/floors/2/stays?tip=1.10"));
        failSagaAfter(() -> post("/floors/2/stays"));

        assertThat(steps.compensated()).containsExactly("ada eve 1.10 80.50", "ada eve null 80.50");
        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void retryReceivesTheStatusTheLocationAndTheBody() {
        Lra saga = startSaga();

        assertThat(List.of(post(saga, "/floors/2/stays"), post(saga, "/floors/2/stays")))
                .allSatisfy(response -> {
                    assertThat(response.getStatusCode().value()).isEqualTo(201);
                    assertThat(response.getHeaders().getLocation()).isEqualTo(URI.create(url("/stays/ada")));
                    assertThat(response.getBody()).isEqualTo("{\"total\":80.50}");
                });
        assertThat(guests(hotel)).containsExactly("ada");
    }

    @Test
    void headerIsStoredOnlyIfTheCompensationTakesIt() {
        post(startSaga(), "/floors/2/stays");

        assertThat(hotel.queryForObject("SELECT argument_json FROM assent_saga_step", String.class))
                .endsWith("\"stay\":{\"guest\":\"ada\",\"nights\":1},\"tip\":null,\"clerk\":\"eve\"}")
                .doesNotContainIgnoringCase("password");
    }

    @Test
    void argumentThatTheCompensationDoesNotTakeIsStoredAsASaltedHash() {
        Lra saga = startSaga();
        register(saga, "opensesame");
        register(startSaga(), "opensesame");

        assertThat(hotel.queryForList("SELECT argument_json FROM assent_saga_step", String.class))
                .hasSize(2)
                .doesNotHaveDuplicates()
                .allMatch(text -> text.matches("(?s).*&\\{\"name\":\"ada\",\"password#\":" + SALT
                        + ",\"password##\":\\[(\"[0-9a-f]{64}\",?){2}]}"));
        assertComparedAndCompensated(saga);
    }

    /** These are all forms in which a release stores the password "opensesame". */
    @ParameterizedTest
    @ValueSource(
            strings = {
                "\"password\":\"opensesame\"",
                "\"password#\":\"cb1467a46bfa54a252e845f7d947b745545dd743b3bcf9126153cc22f81e2421\"",
                "\"password#\":\"3f2b8c1e-5d4a-4b6f-9e7d-0a1c2b3d4e5f."
                        + "401636bbe8c4ea93abbe4d5e823e3d34aaeb8155201075caebe4809334baa586\"",
                "\"password#\":\"3f2b8c1e-5d4a-4b6f-9e7d-0a1c2b3d4e5f.\",\"password##\":["
                        + "\"401636bbe8c4ea93abbe4d5e823e3d34aaeb8155201075caebe4809334baa586\",\"other fields\"]",
                "\"password#\":\"3f2b8c1e-5d4a-4b6f-9e7d-0a1c2b3d4e5f.\",\"password##\":[\"other JSON\","
                        + "\"b64deb4498e4ad0cc520a51c193dec50d8353fbc56c3efabb9102537289cce36\"]"
            })
    void recordOfEveryReleaseIsComparedAndCompensated(String password) {
        Lra saga = startSaga();
        register(saga, "other");
        hotel.update("UPDATE assent_saga_step SET argument_json = ?", "&{\"name\":\"ada\"," + password + "}");

        assertComparedAndCompensated(saga);
    }

    private String register(Lra saga, String password) {
        return sagas.call(saga.url, () -> service.getBean(Desk.class).register("ada", password));
    }

    private void assertComparedAndCompensated(Lra saga) {
        assertThat(register(saga, "opensesame")).isEqualTo("ada");
        assertFails("with a different argument", () -> register(saga, "other"));
        sagas.cancel(saga.url);
        assertThat(steps.compensated()).containsExactly("account ada");
    }

    @Test
    void repeatedCallThatDiffersInItsSecondArgumentThrows() throws Exception {
        Desk desk = service.getBean(Desk.class);
        Lra saga = startSaga();
        in(saga, () -> desk.addBed("ada", 1));

        assertFails("with a different argument", () -> in(saga, () -> desk.addBed("ada", 2)));
    }

    @Test
    void errorResponseRollsTheStepBackAndReachesTheCallerWhichMayContinue() throws Exception {
        assertClosesWith("ada", () -> {
            ResponseEntity<String> declined = post("/floors/13/stays");
            assertThat(declined.getStatusCode().value()).isEqualTo(409);
            assertThat(declined.getHeaders().getFirst("Reason")).isEqualTo("closed");
            assertThat(guests(hotel)).isEmpty();
            post("/floors/2/stays");
        });
    }

    @Test
    void bodyWithoutADeclaredTypeIsRepeatedOnlyIfItCanBeRestored() {
        Lra free = startSaga();
        Lra billed = startSaga();
        post(free, "/towels");

        assertThat(post(free, "/towels").getBody()).isEqualTo("free");
        assertThat(post(billed, "/towels?billed=1").getBody()).contains("total");
        assertFails("is cancelled", () -> post(billed, "/towels?billed=1"));
        assertThat(steps.compensated()).containsExactly("towel");
    }

    @Test
    void requestWithoutASagaReceives428WithTheCause() {
        ResponseEntity<String> response = post("/floors/2/stays");

        assertThat(response.getStatusCode().value()).isEqualTo(428);
        assertThat(response.getBody()).contains("requires a saga", "assent.propagation.hosts");
        assertThat(guests(hotel)).isEmpty();
    }

    @Test
    void applicationsOwnAdviceHandlesARequestWithoutASaga() {
        assertThat(post("/annex").getBody()).isEqualTo("Book through an agency");
    }

    @Test
    void writeOnlyPropertyReachesTheStepAndIsNotStored() throws Exception {
        Desk desk = service.getBean(Desk.class);
        Lra saga = startSaga();

        in(saga, () -> desk.lockSafe(new Desk.Safe("ursula", "4711")));

        assertThat(hotel.queryForObject("SELECT argument_json FROM assent_saga_step", String.class))
                .doesNotContain("code", "ursula");
        assertFails("with a different argument", () -> in(saga, () -> desk.lockSafe(new Desk.Safe("bob", "4711"))));
        sagas.cancel(saga.url);
        assertThat(steps.compensated()).containsExactly("safe 4");
    }

    @Test
    void writeOnlyPropertyIsRejectedIfTheCompensationTakesItsArgument() {
        Desk desk = service.getBean(Desk.class);

        assertFails("value.code", () -> in(startSaga(), () -> desk.lockVault(new Desk.Safe("ada", "4711"), 1)));
    }

    @Test
    void stepMayChangeAnArgumentOfItsCompensationOnlyIfThatAlsoReceivesItAsTheResult() throws Exception {
        Desk desk = service.getBean(Desk.class);
        Lra saga = startSaga();
        for (int attempt = 0; attempt < 2; attempt++) {
            in(
                    saga,
                    () -> assertThat(desk.addHost(new ArrayList<>(List.of("ada")))
                                    .getBody())
                            .containsExactly("ada", "host"));
        }
        sagas.cancel(saga.url);

        assertThat(steps.compensated()).containsExactly("[ada] [ada, host]");
        assertFails(
                "changed its argument \"party\"",
                () -> in(startSaga(), () -> desk.addHost(new ArrayList<>(List.of("bob")))));
    }

    private Map<String, Object> wish(Lra saga, String name, Object value) {
        return sagas.call(saga.url, () -> service.getBean(Desk.class).noteWishes(new HashMap<>(Map.of(name, value))));
    }

    @Test
    void numberMayChangeItsClassOnlyIfTheCompensationDoesNotTakeIt() {
        Lra saga = startSaga();

        assertThat(wish(saga, "tip", 1.5)).containsEntry("id", 7L);
        assertThat(wish(saga, "tip", 1.5)).containsEntry("id", 7);
        assertFails("with a different argument", () -> wish(saga, "tip", 2.5));
        assertFails("read back as a java.lang.Integer", () -> in(startSaga(), service.getBean(Desk.class)::rentLocker));
    }

    @Test
    void valuesThatCannotBeRestoredAreAcceptedIfTheCompensationDoesNotTakeThem() {
        Lra saga = startSaga();

        assertThat(wish(saga, "day", DayOfWeek.MONDAY)).containsEntry("day", DayOfWeek.MONDAY);

        assertThat(hotel.queryForObject("SELECT argument_json FROM assent_saga_step", String.class))
                .matches("(?s).*&\\{\"wishes#\":" + SALT + ",\"wishes##\":\\[\"[0-9a-f]{64}\"]}");
        assertFails("with a different argument", () -> wish(saga, "day", DayOfWeek.FRIDAY));
        assertFails("was not stored", () -> wish(saga, "day", DayOfWeek.MONDAY));
        sagas.cancel(saga.url);
        assertThat(steps.compensated()).containsExactly("wishes");
    }

    @Test
    void laterCompensationDoesNotMistakeADigestForAMissingOptionalArgument() throws Exception {
        assertThat(compensateRecord("cot", "&{\"guest\":\"ada\",\"size#\":\"00\"}"))
                .startsWith("500")
                .contains("only its hash was stored");
        assertThat(records(hotel)).containsExactly("cot");
    }

    private String compensateRecord(String step, String arguments) throws Exception {
        Lra saga = startSaga();
        in(saga, () -> steps.room(ADA));
        hotel.update("UPDATE assent_saga_step SET step_name = ?, argument_json = ?", step, arguments);
        return coordinator.call(saga, "compensate");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bed | {"guest":"ada","nights":2}  | ada 2 200 booking-ada
            bed | &{"guest":"ada","nights":2} | ada 2 200 booking-ada
            cot | &{"guest":"ada","floor":1}  | ada small booking-ada
            """)
    void recordOfAChangedOrRemovedStepIsCompensated(String step, String arguments, String received) throws Exception {
        assertThat(compensateRecord(step, arguments)).isEqualTo("200");
        assertThat(steps.compensated()).containsExactly(received);
    }

    @Test
    void recordThatLacksAParameterOfTheCompensationStays() throws Exception {
        assertThat(compensateRecord("bed", "&{\"visitor\":\"ada\"}"))
                .startsWith("500")
                .contains("nights", "@JsonAlias");
        assertThat(records(hotel)).containsExactly("bed");
    }
}
