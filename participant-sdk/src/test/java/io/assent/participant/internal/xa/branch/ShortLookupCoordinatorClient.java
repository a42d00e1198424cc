package io.assent.participant.internal.xa.branch;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.Deadline;
import io.assent.participant.autoconfigure.InitiatorProperties;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import java.time.Duration;
import org.aopalliance.intercept.MethodInterceptor;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.target.SingletonTargetSource;

/** Creates a coordinator client that stops retrying a failed outcome lookup after a short time. */
final class ShortLookupCoordinatorClient {

    private static final Duration LOOKUP_TIMEOUT = Duration.ofMillis(500);

    private ShortLookupCoordinatorClient() {}

    static CoordinatorClient of(InitiatorProperties properties) {
        ProxyFactory proxy = new ProxyFactory(
                CoordinatorClient.class,
                new SingletonTargetSource(new RestCoordinatorClient(
                        properties.coordinators(),
                        properties.security().secret(),
                        properties.initiator().connectTimeout(),
                        properties.initiator().requestTimeout())));
        proxy.addAdvice((MethodInterceptor) call -> {
            if (call.getMethod().getName().equals("lookup")) {
                call.getArguments()[1] = Deadline.in(LOOKUP_TIMEOUT);
            }
            return call.proceed();
        });
        return (CoordinatorClient) proxy.getProxy();
    }
}
