package io.assent.test;

import io.assent.participant.action.PermanentActionException;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.jdbc.core.simple.JdbcClient;

/** A saga step of the {@link Store}, which records a sale. */
class Reservations {

    private final JdbcClient jdbc;
    private final List<String> released = new CopyOnWriteArrayList<>();

    /** Runs work in a saga. */
    static class Orders {

        private final Reservations reservations;

        Orders(Reservations reservations) {
            this.reservations = reservations;
        }

        @Saga
        void place(Runnable work) {
            work.run();
        }

        @Saga(idempotencyKey = "#p0", autoResume = true)
        void finish(String order, List<String> items) {
            items.forEach(reservations::reserve);
        }

        @Saga(idempotencyKey = "#p0")
        void placeOnce(String order, Runnable work) {
            work.run();
        }
    }

    Reservations(JdbcClient jdbc) {
        this.jdbc = jdbc;
    }

    @SagaStep(value = "reserve", key = "#p0")
    void reserve(String item) {
        jdbc.sql("insert into sale values (?)").param(item).update();
    }

    @SagaStep("reserve-everywhere")
    @DistributedTransactional
    void reserveEverywhere(String item) {
        jdbc.sql("insert into sale values (?)").param(item).update();
    }

    @Compensate({"reserve", "reserve-everywhere"})
    void release(String item) {
        if (item.equals("perishable")) {
            throw new PermanentActionException("The item has perished");
        }
        jdbc.sql("delete from sale where item = ?").param(item).update();
        released.add(item);
    }

    List<String> released() {
        return released;
    }

    int records() {
        return jdbc.sql("select count(*) from assent_saga_step")
                .query(Integer.class)
                .single();
    }
}
