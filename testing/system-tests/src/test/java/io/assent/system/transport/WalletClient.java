package io.assent.system.transport;

import io.assent.participant.initiator.GrpcCallOptions;
import io.assent.participant.initiator.OptionalExchange;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.stub.ClientCalls;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.support.RestClientAdapter;
import org.springframework.web.service.annotation.GetExchange;
import org.springframework.web.service.annotation.PostExchange;
import org.springframework.web.service.invoker.HttpServiceProxyFactory;

/** Calls a {@link Wallet}. Each method takes the text of an {@link Order}, and returns the account's balance. */
interface WalletClient {

    @PostExchange("/orders/{order}")
    String execute(@PathVariable String order);

    @OptionalExchange("/orders/{order}")
    String executeOptionally(@PathVariable String order);

    @PostExchange(url = "/orders/{order}", headers = "Assent-Prepare=now")
    String executeLast(@PathVariable String order);

    @GetExchange("/orders/{order}")
    String query(@PathVariable String order);

    static WalletClient overHttp(RestClient.Builder builder, String url) {
        return HttpServiceProxyFactory.builderFor(
                        RestClientAdapter.create(builder.clone().baseUrl(url).build()))
                .build()
                .createClient(WalletClient.class);
    }

    /** The calls of a blocking stub. */
    record OverGrpc(Channel channel) implements WalletClient {

        @Override
        public String execute(String order) {
            return execute(order, CallOptions.DEFAULT);
        }

        @Override
        public String executeOptionally(String order) {
            return execute(order, CallOptions.DEFAULT.withOption(GrpcCallOptions.OPTIONAL_CALL, true));
        }

        @Override
        public String executeLast(String order) {
            return execute(order, CallOptions.DEFAULT.withOption(GrpcCallOptions.LAST_CALL, true));
        }

        private String execute(String order, CallOptions options) {
            return ClientCalls.blockingUnaryCall(channel, WalletMethods.EXECUTE, options, order);
        }

        @Override
        public String query(String order) {
            return ClientCalls.blockingUnaryCall(channel, WalletMethods.QUERY, CallOptions.DEFAULT, order);
        }
    }
}
