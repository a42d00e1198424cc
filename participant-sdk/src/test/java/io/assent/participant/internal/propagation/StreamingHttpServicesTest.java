package io.assent.participant.internal.propagation;

import static org.assertj.core.api.Assertions.assertThat;

import io.assent.participant.autoconfigure.HttpServiceAutoConfiguration;
import io.assent.participant.internal.propagation.http.PropagationInterceptor;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.springframework.http.client.ClientHttpRequestFactory;
import org.springframework.mock.http.client.MockClientHttpRequest;
import org.springframework.mock.http.client.MockClientHttpResponse;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.client.support.RestClientHttpServiceGroupConfigurer;
import org.springframework.web.service.annotation.PutExchange;
import org.springframework.web.service.registry.ImportHttpServices;

class StreamingHttpServicesTest {

    interface Store {
        @PutExchange("http://store.example/video")
        void put(@RequestBody Resource file);
    }

    @ImportHttpServices(Store.class)
    static class Clients {}

    @Test
    void uploadOutsideATransactionIsReadOnlyAfterItsRequestExists() {
        List<String> events = new ArrayList<>();
        ClientHttpRequestFactory factory = (uri, method) -> {
            events.add("request");
            MockClientHttpRequest request = new MockClientHttpRequest(method, uri);
            request.setResponse(new MockClientHttpResponse());
            return request;
        };
        RestClientHttpServiceGroupConfigurer propagating = groups -> groups.forEachClient((_, builder) ->
                builder.requestFactory(factory).requestInterceptor(new PropagationInterceptor(List.of(), () -> true)));

        new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(HttpServiceAutoConfiguration.class))
                .withPropertyValues("assent.coordinators=http://127.0.0.1:1")
                .withUserConfiguration(Clients.class)
                .withBean(RestClientHttpServiceGroupConfigurer.class, () -> propagating)
                .run(context -> context.getBean(Store.class).put(new ByteArrayResource(new byte[1]) {
                    @Override
                    public InputStream getInputStream() throws IOException {
                        events.add("body");
                        return super.getInputStream();
                    }
                }));

        assertThat(events).containsExactly("request", "body");
    }
}
