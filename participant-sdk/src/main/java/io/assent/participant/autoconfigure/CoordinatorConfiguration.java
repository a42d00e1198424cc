package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.http.coordinator.LocalParticipants;
import io.assent.participant.internal.http.coordinator.RestCoordinatorClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.ssl.DefaultSslBundleRegistry;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Configures the connection to the coordinators, which an initiator and a participant's engine both need. */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties(InitiatorProperties.class)
final class CoordinatorConfiguration {

    @Bean
    ServiceSecurity assentServiceSecurity(InitiatorProperties properties, ObjectProvider<SslBundles> bundles) {
        return ServiceSecurity.of(properties.security(), bundles.getIfAvailable(DefaultSslBundleRegistry::new));
    }

    @Bean
    static LocalParticipants assentLocalParticipants() {
        return new LocalParticipants();
    }

    @Bean
    @ConditionalOnMissingBean(CoordinatorClient.class)
    static RestCoordinatorClient assentCoordinatorClient(
            InitiatorProperties properties, ServiceSecurity security, LocalParticipants local) {
        RestCoordinatorClient client = new RestCoordinatorClient(
                security.forCoordinators(),
                properties.coordinators(),
                properties.initiator().connectTimeout(),
                properties.initiator().requestTimeout());
        client.setLeasesIds(properties.initiator().leaseIds());
        client.setLocalParticipants(local);
        return client;
    }

    @Bean
    ClusterRefresh assentClusterRefresh(CoordinatorClient coordinators, InitiatorProperties properties) {
        return new ClusterRefresh(coordinators, properties.initiator().requestTimeout(), ClusterRefresh.INTERVAL);
    }

    @Bean
    StartupSummary assentStartupSummary(ConfigurableListableBeanFactory beans, InitiatorProperties properties) {
        return new StartupSummary(beans, properties.coordinators());
    }
}
