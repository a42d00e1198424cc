package com.example.stock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.assent.participant.TransactionAbortedException;
import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.test.AssentTest;
import io.assent.test.AssentTestKit;
import io.assent.test.Point;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Import;

@AssentTest(properties = "spring.datasource.url=jdbc:h2:mem:reservations")
@Import(ReservationTest.Courier.class)
class ReservationTest {

    @Test
    void releasesTheSlotAfterAnAbort(
            AssentTestKit assent,
            @Autowired Courier courier,
            @Autowired Actions actions,
            @Autowired DistributedTransactionTemplate transactions) {
        assent.failOnce("stock", Point.BEFORE_PREPARE);
        assertThatThrownBy(() -> transactions.execute(transaction -> actions.run(courier, "Monday")))
                .isInstanceOf(TransactionAbortedException.class);
        assent.assertAborted();
        assertThat(courier.slots).isEmpty();
    }

    /** Stands in for your handler and its provider. */
    static class Courier implements ActionHandler<String, String> {

        final Map<UUID, String> slots = new ConcurrentHashMap<>();

        @Override
        public String reserve(UUID id, String day) {
            slots.put(id, "reserved");
            return day;
        }

        @Override
        public void confirm(UUID id, String day, String slot) {
            slots.put(id, "booked");
        }

        @Override
        public void cancel(UUID id, String day) {
            slots.remove(id);
        }
    }
}
