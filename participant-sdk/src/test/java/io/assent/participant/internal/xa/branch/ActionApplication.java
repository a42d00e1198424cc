package io.assent.participant.internal.xa.branch;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import io.assent.participant.Applications;
import io.assent.participant.action.ActionHandler;
import io.assent.participant.action.Actions;
import io.assent.participant.internal.action.journal.ActionJournal;
import io.assent.participant.internal.action.journal.PendingAction;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.TransactionId;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A service with action handlers. Tests script its handlers and its journal through {@link ActionSteps}. */
@EnableAutoConfiguration
@Import({
    BankApplication.Work.class,
    BankApplication.Calls.class,
    BankApplication.CallController.class,
    ActionApplication.Orders.class
})
class ActionApplication {

    /** The property that switches JPA off, which shortens the startup. */
    static final String WITHOUT_JPA = "spring.autoconfigure.exclude=" + Applications.NO_SECURITY
            + ",org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration"
            + ",org.springframework.boot.data.jpa.autoconfigure.DataJpaRepositoriesAutoConfiguration";

    /** Returns the properties of an instance that records its calls in this folder. Later properties win. */
    static String[] settings(Path folder, @Nullable String serverUrl, String... more) {
        List<String> all = new ArrayList<>(List.of(
                "test.calls=" + folder.resolve("calls"),
                "assent.actions.scan-interval=20ms",
                "assent.actions.max-retry-delay=50ms",
                "logging.level.io.assent.participant.internal.action.ActionCompletion=off"));
        if (serverUrl != null) {
            all.addAll(List.of(
                    WITHOUT_JPA,
                    "spring.datasource.url=" + serverUrl,
                    "spring.datasource.username=" + DatabaseServer.USER,
                    "spring.datasource.password=" + DatabaseServer.PASSWORD));
        }
        all.addAll(List.of(more));
        return all.toArray(String[]::new);
    }

    @JsonIgnoreProperties("removedField")
    record Charge(String order, String note) {

        static Charge of(Object order) {
            return new Charge(order.toString(), "Zoë \0 \uD83D\uDCB3");
        }
    }

    /** Records each call. A call whose values have not survived storage fails. */
    static class Payment implements ActionHandler<Charge, String> {

        private final ActionSteps steps;

        Payment(ActionSteps steps) {
            this.steps = steps;
        }

        @Override
        public String reserve(UUID id, Charge charge) {
            steps.call("reserve", charge.order());
            return charge.order().endsWith("oversized") ? "x".repeat(70_000) : id + charge.note();
        }

        @Override
        public void confirm(UUID id, Charge charge, String hold) {
            if (!charge.equals(Charge.of(charge.order())) || !hold.equals(id + charge.note())) {
                throw new AssertionError("Confirm received " + charge + " and " + hold);
            }
            steps.call("confirm", charge.order());
        }

        @Override
        public void cancel(UUID id, Charge charge) {
            steps.call("cancel", charge.order());
        }
    }

    /** A second handler, which has no result and depends on the bean that runs it. */
    static class Notification implements ActionHandler<List<String>, Void> {

        private final ActionSteps steps;
        private final Actions actions;

        Notification(ActionSteps steps, Actions actions) {
            this.steps = steps;
            this.actions = actions;
        }

        @Nullable
        Void send(String order) {
            return actions.run(this, List.of(order));
        }

        @Override
        public @Nullable Void reserve(UUID id, List<String> orders) {
            steps.call("reserve", orders.getFirst());
            return null;
        }

        @Override
        public void confirm(UUID id, List<String> orders, @Nullable Void result) {
            steps.call("confirm", orders.getFirst());
        }

        @Override
        public void cancel(UUID id, List<String> orders) {
            steps.call("cancel", orders.getFirst());
        }
    }

    /** Lets a test in another process run an action that stops for ever at a step. */
    @RestController
    static class Orders {

        private final BankApplication.Work work;
        private final Actions actions;
        private final Payment payment;
        private final ActionSteps steps;

        Orders(BankApplication.Work work, Actions actions, Payment payment, ActionSteps steps) {
            this.work = work;
            this.actions = actions;
            this.payment = payment;
            this.steps = steps;
        }

        @PostMapping("/orders/{order}/{step}")
        void pay(@PathVariable("order") String order, @PathVariable("step") String step) throws Exception {
            steps.stopAt(step, order);
            work.branch(() -> actions.run(payment, Charge.of(order)));
        }
    }

    @Bean
    ActionSteps steps(Environment environment) {
        return new ActionSteps(Path.of(environment.getRequiredProperty("test.calls")));
    }

    @Bean
    Payment payment(ActionSteps steps) {
        return new Payment(steps);
    }

    @Bean
    Notification notification(ActionSteps steps, Actions actions) {
        return new Notification(steps, actions);
    }

    /** Exposes the journal's methods as steps, such as {@code after-writeIntent}, keyed by transaction. */
    @Bean
    static BeanPostProcessor journalSteps() {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                if (!(bean instanceof ActionJournal)) {
                    return bean;
                }
                ProxyFactory proxy = new ProxyFactory(bean);
                proxy.setProxyTargetClass(true);
                proxy.addAdvice((MethodInterceptor) call -> {
                    List<TransactionId> subject = transactionsIn(call.getArguments());
                    String method = call.getMethod().getName();
                    subject.forEach(transaction -> ActionSteps.reach("before-" + method, transaction));
                    Object result = call.proceed();
                    subject.forEach(transaction -> ActionSteps.reach("after-" + method, transaction));
                    return result;
                });
                return proxy.getProxy();
            }
        };
    }

    private static List<TransactionId> transactionsIn(Object[] arguments) {
        return Arrays.stream(arguments)
                .flatMap(argument -> (switch (argument) {
                            case TransactionId transaction -> List.of(transaction);
                            case ActionJournal.Intent intent -> List.of(intent.transaction());
                            case PendingAction action -> List.of(action.transaction());
                            case null, default -> List.<TransactionId>of();
                        })
                        .stream())
                .toList();
    }
}
