package io.assent.participant.autoconfigure;

import com.zaxxer.hikari.HikariDataSource;
import io.assent.participant.BranchResource;
import io.assent.participant.CoordinatorClient;
import io.assent.participant.Ledger;
import io.assent.participant.LocalBranches;
import io.assent.participant.StartupRefusedException;
import io.assent.participant.internal.branch.BranchDrain;
import io.assent.participant.internal.branch.BranchRecovery;
import io.assent.participant.internal.branch.BranchWork;
import io.assent.participant.internal.branch.Branches;
import io.assent.participant.internal.branch.CommitGate;
import io.assent.participant.internal.branch.DirectVotes;
import io.assent.participant.internal.branch.HorizonTracker;
import io.assent.participant.internal.branch.Incarnations;
import io.assent.participant.internal.branch.MessageHandler;
import io.assent.participant.internal.branch.NoticeCounters;
import io.assent.participant.internal.branch.ObservedResource;
import io.assent.participant.internal.branch.OrmSupport;
import io.assent.participant.internal.branch.OwnBranches;
import io.assent.participant.internal.branch.ParticipantIdentity;
import io.assent.participant.internal.branch.ParticipantMessages;
import io.assent.participant.internal.branch.Peers;
import io.assent.participant.internal.branch.UnitsOfWork;
import io.assent.participant.internal.http.AcceptorClient;
import io.assent.participant.internal.http.PeerClient;
import io.assent.participant.internal.jdbc.ParticipantDatabase;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnWebApplication;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.web.server.autoconfigure.ServerProperties;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.PlatformTransactionManager;

/** Configures the service as a participant, whose database takes part in distributed transactions through XA. */
@AutoConfiguration(after = {InitiatorAutoConfiguration.class, UnitAutoConfiguration.class})
@ConditionalOnProperty("assent.participant.id")
@ConditionalOnWebApplication(type = ConditionalOnWebApplication.Type.SERVLET)
@ConditionalOnClass({DelegatingDataSource.class, HikariDataSource.class, ServerProperties.class})
@EnableConfigurationProperties({ParticipantProperties.class, ServerProperties.class})
@Import(DatabaseConfiguration.class)
@ConditionalOnSdkMode(SdkMode.ACTIVE)
public final class ParticipantAutoConfiguration {

    private static final Logger LOG = LoggerFactory.getLogger(ParticipantAutoConfiguration.class);

    @Bean
    EndpointUrl assentEndpointUrl(
            ServerProperties server,
            ParticipantProperties properties,
            InitiatorProperties initiator,
            ServiceSecurity security,
            ApplicationContext context) {
        boolean hasWebServer = context instanceof WebServerApplicationContext;
        EndpointUrl url = new EndpointUrl(server, properties.url(), hasWebServer);
        if (hasWebServer
                && !url.listensOnLoopback()
                && !security.protectsEndpoint()
                && !initiator.security().open()) {
            throw new StartupRefusedException(
                    "This participant is reachable from other hosts, and any of them could commit or roll"
                            + " back its branches.",
                    "Set assent.security.require-signature=true, or set assent.security.secret to the"
                            + " cluster's secret. On a trusted network, set assent.security.open=true instead.");
        }
        return url;
    }

    @Bean
    NoticeCounters assentNotices(ParticipantProperties properties) {
        return new NoticeCounters(properties.id());
    }

    @Bean
    Peers assentPeers(ParticipantProperties properties, InitiatorProperties initiator, ServiceSecurity security) {
        if (properties.peers() && security.requireSignature() && security.secret() == null) {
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
                : Peers.NONE;
    }

    @Bean
    Branches assentBranches(
            BranchResource resource,
            Ledger ledger,
            NoticeCounters notices,
            Peers peers,
            ParticipantProperties properties,
            ObjectProvider<Tracing> tracing) {
        Tracing spans = tracing.getIfAvailable(() -> Tracing.OFF);
        return new Branches(
                spans.isOn() ? new ObservedResource(resource, spans.observations()) : resource,
                ledger,
                notices,
                peers,
                properties.lookup().after(),
                properties.lookup().longest());
    }

    @Bean
    Incarnations assentIncarnations(Ledger ledger, CoordinatorClient coordinators) {
        return new Incarnations(ledger, coordinators);
    }

    @Bean
    HorizonTracker assentHorizons(
            Branches branches, BranchResource resource, Ledger ledger, CoordinatorClient coordinators) {
        return new HorizonTracker(branches, resource, ledger, coordinators);
    }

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
    ParticipantMessages assentParticipantMessages(
            Branches branches,
            Incarnations incarnations,
            HorizonTracker horizons,
            DirectVotes directVotes,
            ObjectProvider<CommitGate> gate) {
        return new MessageHandler(
                branches, incarnations, horizons, directVotes, gate.getIfAvailable(() -> CommitGate.OPEN));
    }

    @Bean
    ParticipantIdentity assentIdentity(
            ParticipantProperties properties, EndpointUrl url, BranchResource resource, ApplicationContext context) {
        String fallback = properties.fallbackUrl() == null ? null : EndpointUrl.forBaseUrl(properties.fallbackUrl());
        // A one-phase commit has no acknowledgement that the gate could delay (rule R6).
        boolean gated = context.getBeanNamesForType(CommitGate.class, true, false).length > 0;
        return new ParticipantIdentity(properties.id(), url::get, fallback, resource.onePhase() && !gated);
    }

    @Bean
    BranchWork assentBranchWork(
            Branches branches,
            UnitsOfWork units,
            ParticipantIdentity identity,
            Incarnations incarnations,
            ParticipantDatabase database,
            ParticipantDatabase.Opened tables) {
        return new BranchWork(branches, units, identity, incarnations, database.dataSourceName(), tables.access());
    }

    @Bean
    LocalBranches assentOwnBranches(
            BranchWork branchWork,
            UnitsOfWork units,
            ObjectProvider<PlatformTransactionManager> manager,
            ObjectProvider<OrmSupport> orm) {
        return new OwnBranches(branchWork, units, manager, orm.getIfAvailable(() -> OrmSupport.NONE));
    }

    /** Recovery may begin before startup has finished, so the destroy method stops it if startup fails. */
    @Bean(destroyMethod = "stop")
    BranchRecovery assentBranchRecovery(
            Branches branches,
            HorizonTracker horizons,
            Incarnations incarnations,
            CoordinatorClient coordinators,
            NoticeCounters notices,
            ParticipantProperties properties) {
        return new BranchRecovery(
                branches,
                horizons,
                incarnations,
                coordinators,
                notices,
                properties.lookup().scan());
    }

    @Bean
    BranchDrain assentBranchDrain(Branches branches, ParticipantProperties properties) {
        return new BranchDrain(branches, properties.drain());
    }
}
