package io.assent.participant.parity;

import static io.assent.participant.parity.Scenario.Mode.INITIATOR;
import static io.assent.participant.parity.Scenario.around;
import static io.assent.participant.parity.Scenario.catching;
import static io.assent.participant.parity.Scenario.fail;
import static io.assent.participant.parity.Scenario.inside;
import static io.assent.participant.parity.Scenario.steps;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import java.sql.Connection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Programmatic transactions. Each scenario also runs in a transaction that fails, which independent work survives. */
final class TemplateScenarios {

    private TemplateScenarios() {}

    static List<Scenario> all() {
        return Stream.concat(propagation().stream(), isolation().stream()).toList();
    }

    private static List<Scenario> propagation() {
        return List.of(
                inside(
                        "TransactionTemplate joins",
                        shop -> shop.bean(TransactionTemplate.class).execute(status -> shop.add(1))),
                inside(
                        "TransactionTemplate sets rollback-only",
                        shop -> shop.bean(TransactionTemplate.class).execute(status -> {
                            status.setRollbackOnly();
                            return shop.add(1);
                        })),
                inside(
                        "TransactionTemplate with REQUIRES_NEW",
                        shop -> betweenChanges(shop, () -> with(shop, PROPAGATION_REQUIRES_NEW, () -> log(shop)))),
                inside(
                        "TransactionTemplate with REQUIRES_NEW in a joined method",
                        shop -> shop.required(() -> with(shop, PROPAGATION_REQUIRES_NEW, () -> log(shop)))),
                inside(
                        "TransactionTemplate with REQUIRES_NEW does not see the outer work",
                        shop -> steps(() -> shop.add(1), () -> with(shop, PROPAGATION_REQUIRES_NEW, shop::quantity))),
                inside(
                        "a caught failure of a TransactionTemplate with REQUIRES_NEW",
                        shop -> betweenChanges(shop, () -> catching(() -> failAfterLogging(shop)))),
                inside(
                        "TransactionTemplate with NOT_SUPPORTED",
                        shop -> betweenChanges(shop, () -> with(shop, PROPAGATION_NOT_SUPPORTED, () -> log(shop)))),
                inside(
                                "TransactionTemplate with NOT_SUPPORTED in a SUPPORTS method",
                                shop -> betweenChanges(
                                        shop,
                                        () -> shop.supports(
                                                () -> with(shop, PROPAGATION_NOT_SUPPORTED, () -> log(shop)))))
                        .differs(
                                INITIATOR,
                                Difference.TEMPLATE_INSIDE_SUPPORTS,
                                "cannot suspend the distributed",
                                "a=10"),
                inside(
                        "a manager that is injected by its class begins REQUIRES_NEW",
                        shop -> betweenChanges(shop, () -> logThroughManager(shop))));
    }

    /** Under {@code @Transactional}, a template that joins has the level of the outer transaction. */
    private static List<Scenario> isolation() {
        return List.of(
                inside(
                        "the isolation level of a TransactionTemplate in a joined method",
                        shop -> shop.required(() -> addSerializably(shop))),
                inside(
                        "the isolation level of a TransactionTemplate with REQUIRES_NEW",
                        shop -> steps(
                                () -> shop.add(1),
                                () -> serializable(shop, PROPAGATION_REQUIRES_NEW)
                                        .execute(status -> isolationLevel(shop)))),
                inside("the isolation level of the first TransactionTemplate", shop -> addSerializably(shop))
                        .differsEverywhere(
                                Difference.JOINED_ATTRIBUTES, "[" + Connection.TRANSACTION_SERIALIZABLE + "]", "a=11"),
                inside(
                        "the timeout of a TransactionTemplate in a joined method",
                        shop -> shop.required(() -> readTooLate(shop))),
                around(
                                "the timeout of a TransactionTemplate",
                                (shop, tx) -> tx.run(() -> steps(() -> shop.add(1), () -> readTooLate(shop))))
                        .differsEverywhere(Difference.JOINED_ATTRIBUTES, "time", "a=10"),
                inside(
                                "a stricter isolation level of a later TransactionTemplate",
                                shop -> steps(() -> shop.add(1), () -> addSerializably(shop)))
                        .differs(INITIATOR, Difference.INNER_ISOLATION, "needs a stricter one", "a=10"));
    }

    /** Makes a change through a template, and returns the isolation level that was in effect. */
    private static Object addSerializably(Shop shop) {
        return serializable(shop, PROPAGATION_REQUIRED).execute(status -> {
            shop.add(1);
            return isolationLevel(shop);
        });
    }

    /** Runs a JPA query in a template whose timeout expires at once. */
    private static Object readTooLate(Shop shop) {
        TransactionTemplate template = new TransactionTemplate(shop.bean(PlatformTransactionManager.class));
        template.setTimeout(0);
        return template.execute(status -> shop.items().count());
    }

    private static TransactionTemplate serializable(Shop shop, int propagation) {
        TransactionTemplate template = new TransactionTemplate(shop.bean(PlatformTransactionManager.class));
        template.setPropagationBehavior(propagation);
        template.setIsolationLevel(Connection.TRANSACTION_SERIALIZABLE);
        return template;
    }

    private static Object isolationLevel(Shop shop) {
        return shop.jdbc().execute((Connection connection) -> connection.getTransactionIsolation());
    }

    /** The second change shows that work is part of the outer transaction again afterwards. */
    private static Object betweenChanges(Shop shop, Callable<?> work) throws Exception {
        return steps(() -> shop.add(1), work, () -> shop.add(2));
    }

    private static Object log(Shop shop) {
        return shop.insert("log");
    }

    private static Object failAfterLogging(Shop shop) {
        return with(
                shop, PROPAGATION_REQUIRES_NEW, () -> steps(() -> log(shop), () -> fail(new IllegalStateException())));
    }

    private static Object logThroughManager(Shop shop) {
        PlatformTransactionManager manager = shop.bean(JpaTransactionManager.class);
        TransactionStatus status = manager.getTransaction(new DefaultTransactionDefinition(PROPAGATION_REQUIRES_NEW));
        Object result = log(shop);
        manager.commit(status);
        return result;
    }

    private static Object with(Shop shop, int propagation, Callable<?> work) {
        TransactionTemplate template = new TransactionTemplate(shop.bean(PlatformTransactionManager.class));
        template.setPropagationBehavior(propagation);
        return template.execute(status -> {
            try {
                return work.call();
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
    }
}
