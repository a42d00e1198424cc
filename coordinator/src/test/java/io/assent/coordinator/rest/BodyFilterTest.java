package io.assent.coordinator.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.mock.web.MockFilterChain;
import org.springframework.mock.web.MockHttpServletRequest;
import org.springframework.mock.web.MockHttpServletResponse;

/** Tests which requests a lowered body limit applies to. */
class BodyFilterTest {

    @ParameterizedTest
    @CsvSource({
        "/v1/transactions, 2000, false",
        "/v1/cluster/keys, 600000, true",
        "/v1/acceptor/relays, 2000, true",
        "/v1/cluster/keys, 2000000, false"
    })
    void lowLimitDoesNotStopRequestsBetweenNodes(String path, int bytes, boolean accepted) throws Exception {
        LimitProperties limits = new Binder(new MapConfigurationPropertySource(Map.of("limits.body", "1KB")))
                .bindOrCreate("limits", LimitProperties.class);
        MockHttpServletRequest request = new MockHttpServletRequest("POST", path);
        request.setContent(new byte[bytes]);
        MockFilterChain chain = new MockFilterChain();

        new BodyFilter(limits, mock(), (rejected, response, handler, problem) -> null)
                .doFilter(request, new MockHttpServletResponse(), chain);

        assertThat(chain.getRequest() != null).isEqualTo(accepted);
    }
}
