package io.assent.system.transport;

import io.assent.participant.Branch;
import io.assent.participant.BranchOutside;
import io.assent.participant.TransactionContext;
import io.assent.participant.initiator.DistributedTransactional;
import io.assent.participant.saga.Compensate;
import io.assent.participant.saga.Saga;
import io.assent.participant.saga.SagaStep;
import io.grpc.BindableService;
import io.grpc.Context;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.core.env.Environment;
import org.springframework.grpc.client.GrpcChannelFactory;
import org.springframework.grpc.server.exception.GrpcExceptionHandler;
import org.springframework.http.HttpStatus;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.server.ResponseStatusException;

/** A service that executes the same {@linkplain Order orders} over HTTP and gRPC. */
@EnableAutoConfiguration
@Import({Wallet.Accounts.class, Wallet.Orders.class, Wallet.Rpcs.class})
public class Wallet {

    public static void main(String[] arguments) {
        SpringApplication.run(Wallet.class, arguments);
    }

    @Bean
    GrpcExceptionHandler statuses() {
        return failure -> failure instanceof ResponseStatusException http
                ? (http.getStatusCode().is4xxClientError() ? Status.FAILED_PRECONDITION : Status.UNAVAILABLE)
                        .asException()
                : null;
    }

    static class Accounts {

        private final JdbcTemplate jdbc;

        Accounts(JdbcTemplate jdbc) {
            this.jdbc = jdbc;
        }

        private String add(int account, int amount) {
            return jdbc.queryForObject(
                    "UPDATE wallet SET balance = balance + ? WHERE id = ? RETURNING balance",
                    String.class,
                    amount,
                    account);
        }

        @Branch
        public String debit(int account, Runnable then) {
            String balance = add(account, -10);
            then.run();
            return balance;
        }

        @Transactional
        public String debitWithoutBranch(int account) {
            return add(account, -10);
        }

        @Branch(outside = BranchOutside.LOCAL)
        public String debitInAnyCase(int account) {
            return add(account, -10);
        }

        @Branch
        @Transactional(readOnly = true)
        public String read(int account) {
            return jdbc.queryForObject("SELECT balance FROM wallet WHERE id = ?", String.class, account);
        }

        @SagaStep("reserve")
        public String reserve(int account) {
            return add(account, -10);
        }

        @Compensate("reserve")
        public void release(int account) {
            add(account, 10);
        }
    }

    @RestController
    static class Orders {

        private final Accounts accounts;
        private final WalletClient ledgerOverHttp;
        private final WalletClient ledgerOverGrpc;
        private final Set<Integer> seen = ConcurrentHashMap.newKeySet();
        private final Semaphore releases = new Semaphore(0);

        Orders(Accounts accounts, RestClient.Builder http, GrpcChannelFactory grpc, Environment environment) {
            this.accounts = accounts;
            this.ledgerOverHttp = WalletClient.overHttp(http, environment.getRequiredProperty("ledger"));
            this.ledgerOverGrpc = new WalletClient.OverGrpc(grpc.createChannel("ledger"));
        }

        @RequestMapping("/orders/{text}")
        String execute(@PathVariable String text) {
            Order order = Order.parse(text);
            int account = order.account();
            String debit = new Order(Order.Operation.DEBIT, account).toString();
            return switch (order.operation()) {
                case DEBIT -> accounts.debit(account, () -> {});
                case DECLINE -> accounts.debit(account, () -> failWith(HttpStatus.CONFLICT));
                case DEBIT_WITHOUT_BRANCH -> accounts.debitWithoutBranch(account);
                case DEBIT_IN_ANY_CASE -> accounts.debitInAnyCase(account);
                case DEBIT_AND_WAIT -> accounts.debit(account, releases::acquireUninterruptibly);
                case DEBIT_AT_SECOND_ATTEMPT ->
                    seen.add(account) ? failWith(HttpStatus.SERVICE_UNAVAILABLE) : accounts.debit(account, () -> {});
                case DEBIT_WITH_LEDGER_OVER_HTTP -> accounts.debit(account, () -> ledgerOverHttp.execute(debit));
                case DEBIT_WITH_LEDGER_OVER_GRPC -> accounts.debit(account, () -> ledgerOverGrpc.execute(debit));
                case RESERVE -> accounts.reserve(account);
                case RESERVE_AND_WAIT -> waitAtFirstCall(account, accounts.reserve(account));
                case READ -> accounts.read(account);
                case WAIT -> waitAtFirstCall(account, "");
            };
        }

        private static String failWith(HttpStatus status) {
            throw new ResponseStatusException(status);
        }

        private String waitAtFirstCall(int account, String balance) {
            if (seen.add(account)) {
                releases.acquireUninterruptibly();
            }
            return balance;
        }

        @GetMapping("/waiting")
        int waiting() {
            return releases.getQueueLength();
        }

        @PostMapping("/releases")
        void release() {
            releases.release();
        }
    }

    /** The handlers that are themselves annotated, and so respond before their work has ended. */
    static class Rpcs {

        private final Accounts accounts;

        Rpcs(Accounts accounts) {
            this.accounts = accounts;
        }

        @Branch
        public void respondInBranch(String account, StreamObserver<String> response) {
            respond(response, accounts.debit(Integer.parseInt(account), () -> {}));
            throw new IllegalStateException("The flush has failed");
        }

        @DistributedTransactional
        public void respondInTransaction(String account, StreamObserver<String> response) {
            respond(response, accounts.debit(Integer.parseInt(account), () -> {}));
            TransactionContext.current().registerSynchronization(new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                    throw new IllegalStateException("The commit has failed");
                }
            });
        }

        @Saga
        public void declineInSaga(String account, StreamObserver<String> response) {
            accounts.reserve(Integer.parseInt(account));
            response.onError(Status.FAILED_PRECONDITION.asException());
        }
    }

    private static void respond(StreamObserver<String> response, Object value) {
        response.onNext(value.toString());
        response.onCompleted();
    }

    @Bean
    BindableService service(Orders orders, Rpcs rpcs) {
        ServerCalls.ServerStreamingMethod<String, String> stream =
                (order, response) -> respond(response, orders.execute(order));
        return () -> ServerServiceDefinition.builder(WalletMethods.SERVICE)
                .addMethod(WalletMethods.EXECUTE, ServerCalls.asyncUnaryCall(stream::invoke))
                .addMethod(WalletMethods.QUERY, ServerCalls.asyncUnaryCall(stream::invoke))
                .addMethod(WalletMethods.STREAM, ServerCalls.asyncServerStreamingCall(stream))
                .addMethod(
                        WalletMethods.DEADLINE,
                        ServerCalls.asyncUnaryCall((_, response) -> respond(
                                response, Context.current().getDeadline().timeRemaining(TimeUnit.SECONDS))))
                .addMethod(
                        WalletMethods.WHO_AM_I,
                        (call, headers) -> ServerCalls.<String, String>asyncUnaryCall((_, response) ->
                                        respond(response, String.join(",", headers.getAll(WalletMethods.USER))))
                                .startCall(call, headers))
                .addMethod(WalletMethods.RESPOND_IN_BRANCH, ServerCalls.asyncUnaryCall(rpcs::respondInBranch))
                .addMethod(WalletMethods.RESPOND_IN_TRANSACTION, ServerCalls.asyncUnaryCall(rpcs::respondInTransaction))
                .addMethod(WalletMethods.DECLINE_IN_SAGA, ServerCalls.asyncUnaryCall(rpcs::declineInSaga))
                .build();
    }
}
