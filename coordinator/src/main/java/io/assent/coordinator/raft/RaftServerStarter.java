package io.assent.coordinator.raft;

import io.assent.coordinator.node.DurableFiles;
import io.assent.coordinator.node.StartupRefusedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.ExitUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/** Starts the Ratis server and opens its groups. */
final class RaftServerStarter {

    private static final Logger LOG = LoggerFactory.getLogger(RaftServerStarter.class);

    private final Topology topology;
    private final LocalReplica localReplica;
    private final RaftNodeProperties properties;
    private final PeerCredentials credentials;
    private final Thread.UncaughtExceptionHandler crashHandler;

    /**
     * Prepares a start.
     *
     * @param crashHandler notified when a Ratis thread terminates with an exception
     */
    RaftServerStarter(
            Topology topology,
            LocalReplica localReplica,
            RaftNodeProperties properties,
            PeerCredentials credentials,
            Thread.UncaughtExceptionHandler crashHandler) {
        this.topology = topology;
        this.localReplica = localReplica;
        this.properties = properties;
        this.credentials = credentials;
        this.crashHandler = crashHandler;
    }

    /**
     * Starts the server and opens every group. If this method throws, no group remains open.
     *
     * @throws StartupRefusedException if the server cannot be started
     */
    RaftServer run(DataDirectory directory, Map<Integer, GroupLog> groups, IncomingRaftCalls incoming) {
        Topology.Peer peer = topology.localPeer();
        checkExposure(peer);
        RatisInternals.verify();
        RaftServer server = null;
        boolean started = false;
        try {
            server = build(directory, groups, incoming);
            new OutgoingRaftCalls(credentials, groups).install(server);
            start(server, peer);
            introducePeers(server);
            for (GroupLog group : groups.values()) {
                openGroup(server, group, directory, localReplica.joins());
            }
            started = true;
            return server;
        } catch (IOException e) {
            throw toRefusal(e);
        } finally {
            if (!started && server != null) {
                closeQuietly(server);
            }
        }
    }

    /** Returns the refusal that caused a failure, which Ratis may have wrapped, or else a general one. */
    private StartupRefusedException toRefusal(IOException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof StartupRefusedException refusal) {
                return refusal;
            }
        }
        return new StartupRefusedException(
                "Failed to start the replicated log: " + rootCauseMessage(failure) + ".",
                "Check the volume, owner and permissions of " + topology.dataDir()
                        + ", and do not delete anything in it. If a file is damaged: "
                        + StartupRefusedException.JOIN_ANEW,
                failure);
    }

    /**
     * Requires TLS or {@code assent.raft.open} for a non-loopback address, because anyone who can read the traffic
     * can replay its credentials and modify the log.
     */
    private void checkExposure(Topology.Peer peer) {
        boolean loopback;
        try {
            loopback = InetAddress.getByName(peer.host()).isLoopbackAddress();
        } catch (UnknownHostException e) {
            throw new StartupRefusedException(
                    "The Raft host " + peer.host() + " cannot be resolved.",
                    "Correct the raft address of node " + peer.node() + " in assent.cluster.nodes or assent.node.raft.",
                    e);
        }
        if (!loopback && credentials.tls() == null && !properties.open()) {
            throw new StartupRefusedException(
                    "The replicated log would listen on " + peer.address()
                            + ", which is not a loopback address, without TLS. Anyone who can reach it could modify"
                            + " the log.",
                    "Set assent.raft.ssl-bundle, or set assent.raft.open=true if only the cluster's nodes can reach"
                            + " this address.");
        }
    }

    private RaftServer build(DataDirectory directory, Map<Integer, GroupLog> groups, IncomingRaftCalls incoming)
            throws IOException {
        DurableFiles.createDirectories(directory.groupsDirectory());

        RaftProperties settings = RatisSettings.of(properties, topology.localPeer());
        LogWatermark.configure(settings);
        // On creation, Ratis opens every group directory that it finds, without a member list. A group that has not yet
        // persisted its members would wait for them forever. So let it find none, and add each group with its members.
        RatisSettings.configureDirectories(
                settings, directory.groupsDirectory().resolve("none"), directory.removedDirectory());
        RaftServer server = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(localReplica.id()))
                .setStateMachineRegistry(id -> Objects.requireNonNull(
                                groups.get(GroupIds.numberOf(id.getUuid())), "This node does not host group " + id)
                        .machine())
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setProperties(settings)
                .setParameters(parameters(groups, incoming))
                .setThreadGroup(createThreadGroup())
                .build();
        RatisSettings.configureDirectories(settings, directory.groupsDirectory(), directory.removedDirectory());
        return server;
    }

    private Parameters parameters(Map<Integer, GroupLog> groups, IncomingRaftCalls incoming) {
        Parameters parameters = new Parameters();
        credentials.tlsConfig().ifPresent(tls -> GrpcConfigKeys.TLS.setConf(parameters, tls));
        // The interceptor that is added last runs first.
        GrpcConfigKeys.Server.setServicesCustomizer(
                parameters,
                (server, types) ->
                        server.intercept(new OrderedRaftCalls(groups)).intercept(incoming));
        return parameters;
    }

    private static void start(RaftServer server, Topology.Peer peer) throws IOException {
        // By default, Ratis exits the process if it cannot bind, and on an uncaught exception in any thread.
        Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        ExitUtils.setTerminateOnUncaughtException(false);
        Thread.setDefaultUncaughtExceptionHandler(handler);
        try {
            server.start();
        } catch (ExitUtils.ExitException e) {
            throw new StartupRefusedException(
                    "The replicated log cannot listen on " + peer.address() + ": " + rootCauseMessage(e) + ".",
                    "Stop the process that uses the address, or correct the raft address of node " + peer.node()
                            + " in assent.cluster.nodes or assent.node.raft.",
                    e);
        }
    }

    /**
     * Gives Ratis the addresses in the catalog. Ratis keeps the first address that it sees for a replica, and old log
     * entries name a placeholder for a node that started alone.
     */
    void introducePeers(RaftServer server) {
        if (topology.epoch() > 0) {
            server.getServerRpc().addRaftPeers(topology.listedReplicas(node -> !node.equals(topology.self())));
        }
    }

    /**
     * Opens a group. Its directory is created if it is missing, and an existing one is never cleared.
     *
     * @param replaces whether the replica replaces a lost one of this node, and so is never an initial member
     */
    void openGroup(RaftServer server, GroupLog log, DataDirectory directory, boolean replaces) throws IOException {
        GroupFiles files = GroupFiles.in(directory.groupsDirectory(), log.group());
        if (topology.placement(log.group()).isChanging(topology.self())) {
            ChangingReplica.prepare(files, localReplica.id());
        }
        files.checkVote(0); // Ratis parses this file before the other checks can run.
        files.membership().prepareToOpen();
        log.useFiles(files);
        // Set for each group, because a single node may have grown into a cluster since it started.
        RatisSettings.configureFirstElection(
                server.getProperties(), properties.election(), topology.peers().size() == 1);
        RatisSettings.configureSegmentSize(server.getProperties(), properties.segment(), topology.expectedReplicas());
        RaftGroup group = RaftGroup.valueOf(log.id(), replaces ? List.of() : initialMembers(log.group()));
        var request = GroupManagementRequest.newAdd(ClientId.randomId(), server.getId(), 0, group, false);
        Optional<Throwable> failure =
                RatisCall.failureOf(() -> server.groupManagementAsync(request)).join();
        if (failure.isPresent()) {
            throw new IOException("Failed to open group " + log.group().number(), failure.get());
        }
        VoteStorage.install(server.getDivision(log.id()), log::onLogFailed);
        log.open(server.getDivision(log.id()), crashHandler);
    }

    /**
     * Returns the initial members if this replica is one of them. Any other replica learns the members when it is admitted.
     */
    private List<RaftPeer> initialMembers(Topology.Group group) {
        if (group.nodes().size() == 1) {
            return List.of(topology.localPeer().replica(localReplica.id())); // Also if it was restored from a backup.
        }
        if (topology.epoch() > 0) {
            return topology.placement(group).founding() ? topology.listedReplicas(group.nodes()::contains) : List.of();
        }
        return localReplica.id().equals(topology.self())
                ? topology.peers().stream()
                        .filter(peer -> group.nodes().contains(peer.node()))
                        .map(peer -> peer.replica(peer.node()))
                        .toList()
                : List.of();
    }

    private static void closeQuietly(RaftServer server) {
        try {
            server.close();
        } catch (IOException | RuntimeException e) {
            // The start has already failed, and that failure is the one to report.
            LOG.debug("Failed to close the Raft server after a failed start", e);
        }
    }

    private static String rootCauseMessage(Throwable failure) {
        Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
        return root.getMessage() == null ? root.toString() : root.getMessage();
    }

    /** Returns a thread group for Ratis, through which the uncaught exceptions of its threads are handled. */
    private ThreadGroup createThreadGroup() {
        return new ThreadGroup("assent-log-engine") {
            @Override
            public void uncaughtException(Thread thread, Throwable failure) {
                crashHandler.uncaughtException(thread, failure);
            }
        };
    }
}
