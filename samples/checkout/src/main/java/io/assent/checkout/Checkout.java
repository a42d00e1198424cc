package io.assent.checkout;

import io.assent.participant.action.Actions;
import io.assent.participant.initiator.DistributedTransactional;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/** Places an order as one distributed transaction. Each step takes effect if and only if all of them do. */
@Service
class Checkout {

    private final Customers customers;
    private final Stock stock;
    private final Actions actions;
    private final CardPayment payment;
    private final Sales sales;

    Checkout(Customers customers, Stock stock, Actions actions, CardPayment payment, Sales sales) {
        this.customers = customers;
        this.stock = stock;
        this.actions = actions;
        this.payment = payment;
        this.sales = sales;
    }

    /** Begins a transaction, or joins that of the caller. */
    @DistributedTransactional
    @Transactional
    void place(Order order) {
        customers.debit(order.customer(), order.accountCents());
        stock.take(order);
        sales.record(order);
        actions.run(payment, new CardPayment.Charge(order.card(), order.cardCents()));
        sales.creditMerchant(order);
    }
}
