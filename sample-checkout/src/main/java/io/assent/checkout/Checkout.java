package io.assent.checkout;

import io.assent.participant.action.Actions;
import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.protocol.Protocol;
import org.springframework.stereotype.Service;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Places an order as one distributed transaction. Each step takes effect if and only if all of them do. */
@Service
class Checkout {

    private final DistributedTransactionTemplate template;
    private final TransactionTemplate local;
    private final Customers customers;
    private final Stock stock;
    private final Actions actions;
    private final CardPayment payment;
    private final Sales sales;

    Checkout(
            DistributedTransactionTemplate template,
            PlatformTransactionManager transactionManager,
            Customers customers,
            Stock stock,
            Actions actions,
            CardPayment payment,
            Sales sales) {
        this.template = template.withName("checkout");
        this.local = new TransactionTemplate(transactionManager);
        this.customers = customers;
        this.stock = stock;
        this.actions = actions;
        this.payment = payment;
        this.sales = sales;
    }

    /** Begins a transaction, or joins that of the caller. The two templates stand for {@code @DistributedTransactional} and {@code @Transactional}, because each order chooses its protocol. */
    void place(Order order, Protocol protocol) {
        template.withProtocol(protocol)
                .executeWithoutResult(transaction -> local.executeWithoutResult(status -> {
                    customers.debit(order.customer(), order.accountCents());
                    stock.take(order);
                    sales.record(order);
                    actions.run(payment, new CardPayment.Charge(order.card(), order.cardCents()));
                    sales.creditMerchant(order);
                }));
    }
}
