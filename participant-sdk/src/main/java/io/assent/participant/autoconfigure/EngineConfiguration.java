package io.assent.participant.autoconfigure;

import io.assent.participant.CoordinatorClient;
import io.assent.participant.internal.concurrent.PhasedLifecycle;
import io.assent.participant.internal.http.coordinator.TextRequests;
import io.assent.participant.internal.xa.branch.BranchDrain;
import io.assent.participant.internal.xa.branch.DirectVotes;
import io.assent.participant.internal.xa.branch.PeerInquirer;
import io.assent.participant.internal.xa.branch.PeriodicReporter;
import io.assent.participant.internal.xa.engine.EngineEnvironment;
import io.assent.participant.internal.xa.engine.ParticipantEngine;
import io.assent.participant.internal.xa.engine.TransactionKeyCleanup;
import io.assent.participant.internal.xa.http.AcceptorClient;
import io.assent.participant.internal.xa.http.HeuristicsClient;
import io.assent.participant.internal.xa.http.PeerClient;
import io.assent.participant.internal.xa.store.TransactionKeyTable;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.util.function.SingletonSupplier;

/**
 * Hosts {@linkplain ParticipantEngine engines} in a Spring Boot web application. It derives their {@link
 * EngineEnvironment} from the properties, and starts and stops them with the application context.
 *
 * <p>The importing class defines the engines, and the {@link TransactionKeyTable} of the main database.
 */
@Configuration(proxyBeanMethods = false)
@EnableConfigurationProperties({ParticipantProperties.class, ServerProperties.class})
@Import(CoordinatorConfiguration.class)
final class EngineConfiguration {

    /** Stops before the web server does. */
    private static final int FIRST_DRAIN_PHASE = SmartLifecycle.DEFAULT_PHASE - 512;

    /** Stops after the drain, which relies on recovery while it waits for outcomes. */
    private static final int BACKGROUND_PHASE = PhasedLifecycle.DRAIN_PHASE - 1;

    private static final Logger LOG = LoggerFactory.getLogger(EngineConfiguration.class);

    /** Provides the URL at which coordinators reach this instance. */
    @Bean
    EndpointUrl assentEndpointUrl(
            ServerProperties server, ParticipantProperties properties, ApplicationContext context) {
        return new EndpointUrl(server, properties.url(), context instanceof WebServerApplicationContext);
    }

    /** Asks the other participants of a THREE_PHASE transaction for its outcome if no coordinator is reachable. */
    @Bean
    PeerInquirer assentPeers(
            ParticipantProperties properties, InitiatorProperties initiator, ServiceSecurity security) {
        if (properties.peers() && security.requireSignature() && security.sharedSecret() == null) {
            LOG.warn(
                    "assent.participant.peers is true, but inquiries from peers will be rejected, because they cannot be"
                            + " authenticated. Set the same assent.security.secret on all peers.");
        }
        return properties.peers()
                ? new PeerClient(
                        security.forPeers(),
                        security.tls(),
                        initiator.initiator().connectTimeout(),
                        initiator.initiator().requestTimeout())
                : PeerInquirer.NONE;
    }

    /** Sends the votes in a PAXOS_COMMIT transaction straight to the acceptors, instead of through the leader. */
    @Bean
    DirectVotes assentDirectVotes(
            ParticipantProperties properties, ServiceSecurity security, CoordinatorClient coordinators) {
        return properties.directVotes()
                ? new AcceptorClient(
                        security.forCoordinators(),
                        security.voteRecipients(),
                        coordinators::nodes,
                        properties.directVoteTimeout())
                : DirectVotes.NONE;
    }

    @Bean
    EngineEnvironment assentEngineEnvironment(
            ParticipantProperties properties,
            InitiatorProperties initiator,
            ServiceSecurity security,
            CoordinatorClient coordinators,
            PeerInquirer peers,
            DirectVotes directVotes) {
        // The client is created for the first report of a contradiction, which most services never send.
        Supplier<TextRequests> requests =
                SingletonSupplier.of(() -> InitiatorAutoConfiguration.restClient(coordinators, initiator, security)
                        .textRequests(initiator.initiator().requestTimeout()));
        HeuristicsClient reports = new HeuristicsClient(requests);
        ParticipantProperties.Lookup lookup = properties.lookup();
        return new EngineEnvironment(
                coordinators,
                peers,
                directVotes,
                reports,
                reports,
                new EngineEnvironment.Timing(lookup.after(), lookup.longest(), lookup.scan(), properties.drain()));
    }

    @Bean
    TransactionKeyCleanup assentTransactionKeyCleanup(TransactionKeyTable keys) {
        return new TransactionKeyCleanup(keys);
    }

    @Bean
    SmartLifecycle assentDrainOfCalls(List<ParticipantEngine> engines) {
        return new LifecycleGroup<>(FIRST_DRAIN_PHASE, drainsOf(engines), BranchDrain::start, BranchDrain::stop);
    }

    @Bean
    SmartLifecycle assentDrainAfterRequests(List<ParticipantEngine> engines) {
        return new LifecycleGroup<>(
                PhasedLifecycle.DRAIN_PHASE, drainsOf(engines), _ -> {}, BranchDrain::stopAfterRequests);
    }

    private static List<BranchDrain> drainsOf(List<ParticipantEngine> engines) {
        return engines.stream().map(ParticipantEngine::drain).toList();
    }

    @Bean
    SmartLifecycle assentEngineLifecycle(List<ParticipantEngine> engines) {
        return new LifecycleGroup<>(BACKGROUND_PHASE, engines, ParticipantEngine::start, ParticipantEngine::stop);
    }

    /** Runs the reporters that are beans, such as those of actions. An engine runs its own. */
    @Bean
    SmartLifecycle assentReporterLifecycle(List<PeriodicReporter> reporters) {
        return new LifecycleGroup<>(BACKGROUND_PHASE, reporters, PeriodicReporter::start, PeriodicReporter::stop);
    }
}
