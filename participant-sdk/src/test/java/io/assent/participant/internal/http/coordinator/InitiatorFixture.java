package io.assent.participant.internal.http.coordinator;

import io.assent.participant.initiator.DistributedTransactionTemplate;
import io.assent.participant.internal.http.ClientSecurity;
import io.assent.participant.internal.http.StubCoordinator;
import io.assent.participant.internal.http.StubService;
import io.assent.participant.internal.initiator.DistributedTransactions;
import io.assent.participant.internal.propagation.Propagator;
import io.assent.participant.internal.propagation.http.HttpPropagator;
import io.assent.participant.internal.propagation.http.PropagationInterceptor;
import io.assent.participant.internal.state.LocalBranches;
import java.net.URI;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;

/** Provides an initiator without a Spring context, one stub coordinator and two stub services. */
public abstract class InitiatorFixture {

    /** The timeout of transactions, connections and requests, and the interval of probes. No passing test reaches it. */
    public static final Duration TIMEOUT = Duration.ofMinutes(1);

    public static final String A = "\"bank-a\";endpoint=\"http://127.0.0.1:1/a\"";
    public static final String B = "\"bank-b\";endpoint=\"http://127.0.0.1:1/b\"";

    public final StubCoordinator coordinator = StubCoordinator.succeeding();
    public final StubService bankA = new StubService();
    public final StubService bankB = new StubService();
    public final RestCoordinatorClient client = client(List.of(coordinator.url()));
    public final RestClient http = http(client);

    @AfterEach
    void stopServers() {
        coordinator.close();
        bankA.close();
        bankB.close();
    }

    public static RestCoordinatorClient client(List<URI> coordinators) {
        return new RestCoordinatorClient(
                new CoordinatorHttp(ClientSecurity.of(null), TIMEOUT, TIMEOUT),
                coordinators,
                TIMEOUT,
                TIMEOUT,
                TIMEOUT);
    }

    public static JdkClientHttpRequestFactory requestFactory(Duration readTimeout) {
        JdkClientHttpRequestFactory requests = new JdkClientHttpRequestFactory(HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .connectTimeout(TIMEOUT)
                .build());
        requests.setReadTimeout(readTimeout);
        return requests;
    }

    public static RestClient http(RestCoordinatorClient client) {
        return RestClient.builder()
                .requestFactory(requestFactory(TIMEOUT))
                .requestInterceptor(new PropagationInterceptor(new HttpPropagator(
                        new Propagator(client.coordinators(), client::acceptsVotes, null, _ -> false, () -> true),
                        false)))
                .build();
    }

    public DistributedTransactionTemplate template() {
        return template(LocalBranches.NONE);
    }

    DistributedTransactionTemplate template(LocalBranches local) {
        return new DistributedTransactions(client, local, TIMEOUT, "shop").template();
    }

    public String call(StubService service) {
        return http.post()
                .uri(service.url() + "/accounts/1/debit?dry=no")
                .body("5.00")
                .retrieve()
                .body(String.class);
    }
}
