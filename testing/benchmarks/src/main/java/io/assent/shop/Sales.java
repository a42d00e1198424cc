package io.assent.shop;

import jakarta.persistence.CollectionTable;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.LockModeType;
import java.math.BigDecimal;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.server.ResponseStatusException;

/** The sales service's half of an order: three queries, an update, and inserts of the order and of each line. */
@Service
@SuppressWarnings("NullAway.Init") // JPA populates the fields of the entities.
class Sales {

    private final EntityManager entities;

    Sales(EntityManager entities) {
        this.entities = entities;
    }

    /**
     * Records an order.
     *
     * @throws ResponseStatusException with the status 422, if the customer does not exist
     */
    @Transactional
    Shop.Confirmation place(int customerId, Shop.Reservation reservation, Shop.Labels labels) {
        Customer customer = entities.find(Customer.class, customerId);
        if (customer == null) {
            throw new ResponseStatusException(HttpStatus.UNPROCESSABLE_CONTENT, "Unknown customer " + customerId);
        }
        District district = entities.find(District.class, reservation.district(), LockModeType.PESSIMISTIC_WRITE);
        List<Item> items = entities.createQuery("from Item where id in :ids", Item.class)
                .setParameter("ids", reservation.quantities().keySet())
                .getResultList();
        SalesOrder order = new SalesOrder();
        order.id = district.takeOrderId();
        order.customer = customer.id;
        order.entered = LocalDateTime.now(ZoneOffset.UTC);
        BigDecimal sum = BigDecimal.ZERO;
        for (Item item : items) {
            int quantity = Objects.requireNonNull(reservation.quantities().get(item.id));
            BigDecimal amount = item.price.multiply(BigDecimal.valueOf(quantity));
            String label = Objects.requireNonNull(labels.byItem().get(item.id));
            order.lines.add(new Line(item.id, quantity, amount, label));
            sum = sum.add(amount);
        }
        entities.persist(order);
        BigDecimal total =
                sum.multiply(BigDecimal.ONE.subtract(customer.discount)).multiply(BigDecimal.ONE.add(district.tax));
        return new Shop.Confirmation(order.id, total, List.copyOf(order.lines));
    }

    /** Returns the total quantity of each item that has been ordered, in the order of the items. */
    @Transactional(readOnly = true)
    List<Shop.Total> totals() {
        return entities.createQuery(
                        "select l.item, sum(l.quantity) from SalesOrder o join o.lines l group by l.item order by l.item",
                        Shop.Total.class)
                .getResultList();
    }

    @Entity(name = "Customer")
    static class Customer {

        @Id
        int id;

        String name;
        String address;
        String credit;
        BigDecimal discount;
    }

    @Entity(name = "District")
    static class District {

        @Id
        int id;

        String name;
        BigDecimal tax;
        int nextOrder;

        long takeOrderId() {
            return ((long) id << Integer.SIZE) + nextOrder++;
        }
    }

    @Entity(name = "Item")
    static class Item {

        @Id
        int id;

        String name;
        BigDecimal price;
        String notes;
    }

    @Entity(name = "SalesOrder")
    static class SalesOrder {

        @Id
        long id;

        int customer;
        LocalDateTime entered;

        @ElementCollection
        @CollectionTable(name = "order_line", joinColumns = @JoinColumn(name = "order_id"))
        List<Line> lines = new ArrayList<>();
    }

    @Embeddable
    record Line(int item, int quantity, BigDecimal amount, String label) {}
}
