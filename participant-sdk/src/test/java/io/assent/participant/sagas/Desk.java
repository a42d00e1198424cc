package io.assent.participant.sagas;

import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonProperty.Access;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaPropagation;
import io.assent.participant.saga.SagaStep;
import io.assent.participant.sagas.Hotel.Stay;
import jakarta.servlet.http.HttpServletRequest;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.util.UriComponentsBuilder;

/** A controller of the {@link Hotel} whose methods are steps. Its compensations record their arguments. */
@RestController
class Desk {

    record Bill(BigDecimal total) {}

    record Safe(
            String guest,
            @JsonProperty(access = Access.WRITE_ONLY) String code) {}

    /** A controller whose advice has its own response to a missing saga. */
    @RestController
    static class Annex {

        @PostMapping("/annex")
        @Saga(propagation = SagaPropagation.MANDATORY)
        void book() {}
    }

    @RestControllerAdvice(assignableTypes = Annex.class)
    static class AnnexErrors {

        @ExceptionHandler(IllegalTransactionStateException.class)
        ResponseEntity<String> handle() {
            return ResponseEntity.badRequest().body("Book through an agency");
        }
    }

    private final JdbcTemplate hotel;
    private final Hotel.Steps steps;

    Desk(JdbcTemplate hotel, Hotel.Steps steps) {
        this.hotel = hotel;
        this.steps = steps;
    }

    @PostMapping("/floors/{floor}/stays")
    @SagaStep("stay")
    @Transactional
    ResponseEntity<Bill> checkIn(
            @PathVariable int floor,
            @RequestBody Stay stay,
            @RequestParam(required = false) @Nullable BigDecimal tip,
            @RequestHeader("Clerk") String clerk,
            @RequestHeader("Password") String password,
            UriComponentsBuilder base) {
        hotel.update("INSERT INTO booking VALUES (?)", stay.guest());
        return floor == 13
                ? ResponseEntity.status(409).header("Reason", "closed").build()
                : ResponseEntity.created(base.path("/stays/{guest}").build(stay.guest()))
                        .body(new Bill(new BigDecimal("80.50")));
    }

    @Compensate("stay")
    void checkOut(Stay stay, String clerk, @Nullable BigDecimal tip, Bill bill) {
        hotel.update("DELETE FROM booking WHERE guest = ?", stay.guest());
        steps.compensated().add(stay.guest() + " " + clerk + " " + tip + " " + bill.total());
    }

    @PostMapping("/towels")
    @SagaStep("towel")
    ResponseEntity<?> lendTowel(HttpServletRequest request) {
        return ResponseEntity.ok(request.getParameter("billed") == null ? "free" : new Bill(BigDecimal.ONE));
    }

    @Compensate("towel")
    void collectTowel() {
        steps.compensated().add("towel");
    }

    @SagaStep("safe")
    int lockSafe(Safe safe) {
        return safe.code().length();
    }

    @Compensate("safe")
    void resetSafe(int digits) {
        steps.compensated().add("safe " + digits);
    }

    /** Changes and returns its argument, as a repository's {@code save} does. */
    @SagaStep("party")
    ResponseEntity<List<String>> addHost(List<String> party) {
        party.add("host");
        return ResponseEntity.ok(party.contains("bob") ? List.of() : party);
    }

    @Compensate("party")
    void removeHost(List<String> party, List<String> saved) {
        steps.compensated().add(party + " " + saved);
    }

    @SagaStep("wishes")
    Map<String, Object> noteWishes(Map<String, Object> wishes) {
        wishes.put("id", 7L);
        return wishes;
    }

    @Compensate("wishes")
    void forgetWishes() {
        steps.compensated().add("wishes");
    }

    @SagaStep("locker")
    Map<String, Object> rentLocker() {
        return Map.of("id", 7L);
    }

    @Compensate("locker")
    void freeLocker(Map<String, Object> locker) {}

    @SagaStep("vault")
    void lockVault(Safe safe, int floor) {}

    @Compensate("vault")
    void openVault(Safe safe) {}

    /** An earlier release took a {@link Stay} and returned a string. */
    @SagaStep("bed")
    ResponseEntity<String> addBed(String visitor, int nights) {
        return ResponseEntity.ok(visitor);
    }

    @Compensate("bed")
    void removeBed(int nights, @JsonAlias("guest") String visitor, ResponseEntity<String> response) {
        steps.compensated()
                .add(visitor + " " + nights + " " + response.getStatusCode().value() + " " + response.getBody());
    }

    @SagaStep(value = "account", key = "#name")
    String register(String name, String password) {
        return name;
    }

    @Compensate("account")
    void unregister(String name) {
        steps.compensated().add("account " + name);
    }

    /** The application no longer has this step. */
    @Compensate("cot")
    void removeCot(String guest, Optional<String> size, String booking) {
        steps.compensated().add(guest + " " + size.orElse("small") + " " + booking);
    }
}
