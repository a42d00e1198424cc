package io.assent.participant.sagas;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.SagaStep;
import io.assent.participant.sagas.FakeLraCoordinator.Lra;
import io.assent.participant.server.DatabaseServer;
import io.assent.protocol.SystemTest;
import org.aspectj.lang.ProceedingJoinPoint;
import org.aspectj.lang.annotation.Around;
import org.aspectj.lang.annotation.Aspect;
import org.junit.jupiter.api.Test;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.core.annotation.Order;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.EnableTransactionManagement;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Tests a fallback that calls another compensation, where Spring's transaction advisor precedes the fallback's. */
@SystemTest
class CompensationFallbackTest extends HotelFixture {

    @EnableTransactionManagement(order = 0, proxyTargetClass = true)
    static class TransactionsFirst {}

    static class Payments {

        private final JdbcTemplate hotel;

        Payments(JdbcTemplate hotel) {
            this.hotel = hotel;
        }

        @SagaStep("card")
        public void chargeCard() {}

        @Compensate("card")
        public void refundToCard() {
            throw new IllegalStateException("the card has expired");
        }

        @SagaStep("transfer")
        public void chargeAccount() {}

        @Compensate("transfer")
        @Transactional
        public void refundToAccount() {
            hotel.execute("SELECT 1 / 0");
        }

        @SagaStep("wallet")
        public void chargeWallet() {}

        @Compensate("wallet")
        public void creditWallet() {
            hotel.update("INSERT INTO booking VALUES ('wallet')");
        }

        @SagaStep("voucher")
        public void redeemVoucher() {}

        @Compensate("voucher")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void issueVoucher() {
            hotel.update("INSERT INTO booking VALUES ('voucher')");
        }
    }

    @Aspect
    @Order(1)
    static class VoucherFallback {

        @Around("execution(void refundTo*())")
        public void refundOrIssueVoucher(ProceedingJoinPoint call) throws Throwable {
            try {
                call.proceed();
            } catch (RuntimeException e) {
                ((Payments) call.getThis()).issueVoucher();
            }
        }

        /** Skips the method, as an open circuit breaker does. */
        @Around("execution(void creditWallet())")
        public void issueVoucherInstead(ProceedingJoinPoint call) {
            ((Payments) call.getThis()).issueVoucher();
        }
    }

    @Override
    String newDatabase() {
        return DatabaseServer.postgres().newDatabase();
    }

    @Override
    void customize(SpringApplicationBuilder application) {
        application.sources(TransactionsFirst.class, Payments.class, VoucherFallback.class);
    }

    @Test
    void fallbackCompensatesTheStepOnce() throws Exception {
        assertOneVoucherCompensates(service.getBean(Payments.class)::chargeCard);
    }

    @Test
    void fallbackOfASkippedMethodCompensatesTheStepOnce() throws Exception {
        assertOneVoucherCompensates(service.getBean(Payments.class)::chargeWallet);
    }

    /** PostgreSQL releases the record's lock when a statement fails, so the fallback does not wait for it. */
    @Test
    void fallbackInsideTheFailedTransactionCompensatesTheStepOnce() throws Exception {
        Lra saga = startSaga();
        in(saga, service.getBean(Payments.class)::chargeAccount);

        assertThat(coordinator.call(saga, "compensate")).startsWith("500").contains("UnexpectedRollbackException");
        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200");

        assertThat(guests(hotel)).containsExactly("voucher");
        assertThat(records(hotel)).isEmpty();
    }

    private void assertOneVoucherCompensates(Hotel.Script step) throws Exception {
        Lra saga = startSaga();
        in(saga, step);

        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200");
        assertThat(coordinator.call(saga, "compensate")).isEqualTo("200");

        assertThat(guests(hotel)).containsExactly("voucher");
        assertThat(records(hotel)).isEmpty();
    }
}
