package io.assent.shop;

import io.assent.participant.Branch;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.LockModeType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** The inventory service's half of an order: one locking query, and an update for each line. */
@Service
class Inventory {

    private final EntityManager entities;

    Inventory(EntityManager entities) {
        this.entities = entities;
    }

    @Branch
    @Transactional
    Shop.Labels reserve(Shop.Reservation reservation) {
        List<Stock> rows = entities.createQuery("from Stock where item in :items order by item", Stock.class)
                .setParameter("items", reservation.quantities().keySet())
                .setLockMode(LockModeType.PESSIMISTIC_WRITE)
                .getResultList();
        Map<Integer, String> labels = new HashMap<>();
        for (Stock stock : rows) {
            stock.take(Objects.requireNonNull(reservation.quantities().get(stock.item)));
            labels.put(stock.item, stock.label(reservation.district()));
        }
        return new Shop.Labels(labels);
    }

    /** Returns the total quantity of each item that has been reserved, in the order of the items. */
    @Transactional(readOnly = true)
    List<Shop.Total> totals() {
        return entities.createQuery(
                        "select item, reserved from Stock where reserved > 0 order by item", Shop.Total.class)
                .getResultList();
    }

    /** The stock of an item. As in TPC-C, a row has a label for each of ten districts. */
    @Entity(name = "Stock")
    @SuppressWarnings("NullAway.Init") // JPA populates the fields.
    static class Stock {

        private static final int MIN_QUANTITY = 10;
        private static final int REFILL = 91;

        @Id
        int item;

        int quantity;
        long reserved;
        int orderCount;
        String label0;
        String label1;
        String label2;
        String label3;
        String label4;
        String label5;
        String label6;
        String label7;
        String label8;
        String label9;
        String notes;

        void take(int count) {
            quantity += quantity - count < MIN_QUANTITY ? REFILL - count : -count;
            reserved += count;
            orderCount++;
        }

        String label(int district) {
            List<String> labels =
                    List.of(label0, label1, label2, label3, label4, label5, label6, label7, label8, label9);
            return labels.get(district % labels.size());
        }
    }
}
