package io.assent.system;

import io.assent.demo.cluster.ClusterClient;
import io.assent.launcher.Server;
import io.assent.protocol.Protocol;
import java.util.Map;
import org.springframework.http.MediaType;
import org.springframework.web.client.RestClient;

/** Requests to the sample bank. */
public final class BankRequests {

    private static final RestClient HTTP =
            ClusterClient.restClient(Timeouts.REQUEST).build();

    private BankRequests() {}

    /** An account at a bank. */
    public record Account(Server bank, String id) {

        private Map<String, Object> toJson() {
            return Map.of("bank", bank.url(), "account", id);
        }
    }

    /**
     * Has the payer's bank initiate a transfer.
     *
     * @throws RestClientException unless the transfer commits
     */
    public static void transfer(Account from, Account to, String amount, Protocol protocol) {
        transfer(from.bank(), from, to, amount, protocol);
    }

    /** Has the given bank initiate a transfer. */
    public static void transfer(Server initiator, Account from, Account to, String amount, Protocol protocol) {
        HTTP.post()
                .uri(initiator.url() + "/transfers")
                .contentType(MediaType.APPLICATION_JSON)
                .body(Map.of("from", from.toJson(), "to", to.toJson(), "amount", amount, "protocol", protocol))
                .retrieve()
                .toBodilessEntity();
    }
}
