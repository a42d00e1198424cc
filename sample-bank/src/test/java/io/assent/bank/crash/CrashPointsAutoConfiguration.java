package io.assent.bank.crash;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.resource.BranchResource;
import io.assent.participant.internal.resource.Ledger;
import io.assent.participant.internal.xa.branch.DirectVotes;
import io.assent.participant.internal.xa.branch.ParticipantMessages;
import io.assent.protocol.CrashPoints;
import java.nio.file.Path;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.tomcat.servlet.TomcatServletWebServerFactory;
import org.springframework.boot.web.server.WebServerFactoryCustomizer;
import org.springframework.boot.web.servlet.FilterRegistrationBean;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;

/**
 * Adds crash points around a participant's resource, ledger, incoming messages and requests, and coordinator client.
 * The marker files are in the directory set by {@code assent.test.crash-points}, by default one next to the data
 * directory.
 */
@AutoConfiguration
public class CrashPointsAutoConfiguration {

    @Bean
    static CrashPoints crashPoints(Environment environment) {
        String defaultDirectory = environment.getProperty("bank.data-dir", "data") + "-crash-points";
        return new CrashPoints(Path.of(environment.getProperty("assent.test.crash-points", defaultDirectory)));
    }

    @Bean
    static BeanPostProcessor crashPointDecorators(CrashPoints points) {
        return new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                return switch (bean) {
                    case BranchResource resource -> new CrashingResource(resource, points);
                    case Ledger ledger -> new CrashingLedger(ledger, points);
                    case ParticipantMessages messages -> new CrashingMessages(messages, points);
                    case DirectVotes votes -> crashing(votes, points);
                    case CoordinatorClient coordinators -> new CrashingCoordinatorClient(coordinators, points);
                    default -> bean;
                };
            }
        };
    }

    private static DirectVotes crashing(DirectVotes votes, CrashPoints points) {
        return prepare -> points.around("direct-vote", () -> votes.cast(prepare));
    }

    @Bean
    FilterRegistrationBean<CrashingResponseFilter> crashingResponseFilter(CrashPoints points) {
        FilterRegistrationBean<CrashingResponseFilter> registration =
                new FilterRegistrationBean<>(new CrashingResponseFilter(points));
        registration.setOrder(Ordered.HIGHEST_PRECEDENCE);
        return registration;
    }

    @Bean
    WebServerFactoryCustomizer<TomcatServletWebServerFactory> crashingReplyValve(CrashPoints points) {
        return factory -> factory.addContextValves(new CrashingReplyValve(points));
    }
}
