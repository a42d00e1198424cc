package io.assent.coordinator.raft;

import io.assent.coordinator.node.StartupRefusedException;
import io.assent.transport.Tls;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupManagementRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.ExitUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/** Starts the Ratis server and opens its groups. */
final class EngineStart {

    private static final Logger LOG = LoggerFactory.getLogger(EngineStart.class);

    private final Topology topology;
    private final OwnReplica own;
    private final LogProperties properties;
    private final @Nullable Tls tls;
    private final Thread.UncaughtExceptionHandler crashes;

    /**
     * Prepares a start.
     *
     * @param crashes notified when a Ratis thread terminates with an exception
     */
    EngineStart(
            Topology topology,
            OwnReplica own,
            LogProperties properties,
            @Nullable Tls tls,
            Thread.UncaughtExceptionHandler crashes) {
        this.topology = topology;
        this.own = own;
        this.properties = properties;
        this.tls = tls;
        this.crashes = crashes;
    }

    /**
     * Starts the server and opens every group. If this method throws, no group remains open.
     *
     * @throws StartupRefusedException if the server cannot be started
     */
    RaftServer run(DataDirectory directory, List<GroupLog> groups) {
        Topology.Peer peer = topology.own();
        checkReach(peer);
        RaftServer server = null;
        boolean started = false;
        try {
            server = build(directory, groups);
            start(server, peer);
            for (GroupLog group : groups) {
                add(server, group);
            }
            started = true;
            return server;
        } catch (IOException e) {
            throw new StartupRefusedException(
                    "Failed to start the replicated log: " + rootOf(e) + ".",
                    "See the cause below. Do not delete anything in " + topology.dataDir() + ".",
                    e);
        } finally {
            if (!started && server != null) {
                closeQuietly(server);
            }
        }
    }

    /**
     * Requires TLS or {@code assent.raft.open} for a non-loopback address, because anyone who can reach the port can
     * modify the log and remove groups.
     */
    private void checkReach(Topology.Peer peer) {
        boolean loopback;
        try {
            loopback = InetAddress.getByName(peer.host()).isLoopbackAddress();
        } catch (UnknownHostException e) {
            throw new StartupRefusedException(
                    "The Raft host " + peer.host() + " cannot be resolved.",
                    "Correct the raft address of node " + peer.node() + " in assent.cluster.nodes.",
                    e);
        }
        if (!loopback && tls == null && !properties.open()) {
            throw new StartupRefusedException(
                    "The replicated log would listen on " + peer.address()
                            + ", which is not a loopback address, without TLS. Anyone who can reach it could modify the log.",
                    "Set assent.raft.ssl-bundle, or set assent.raft.open=true if only the cluster's nodes can reach this address.");
        }
    }

    private RaftServer build(DataDirectory directory, List<GroupLog> groups) throws IOException {
        Files.createDirectories(directory.groups());
        var byId = groups.stream().collect(Collectors.toMap(GroupLog::id, GroupLog::machine));
        RaftProperties settings = EngineSettings.of(properties, topology.own());
        // On creation, Ratis opens every group directory that it finds, without a member list. A group that has not yet
        // persisted its members would wait for them forever. So let it find none, and add each group with its members.
        EngineSettings.directories(settings, directory.groups().resolve("none"), directory.removed());
        RaftServer server = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(own.id()))
                .setStateMachineRegistry(
                        id -> Objects.requireNonNull(byId.get(id), "This node does not host group " + id))
                .setOption(RaftStorage.StartupOption.RECOVER)
                .setProperties(settings)
                .setParameters(parameters())
                .setThreadGroup(threads())
                .build();
        EngineSettings.directories(settings, directory.groups(), directory.removed());
        return server;
    }

    private Parameters parameters() {
        Parameters parameters = new Parameters();
        if (tls != null) {
            GrpcConfigKeys.TLS.setConf(parameters, new GrpcTlsConfig(tls.keyManager(), tls.trustManager(), true));
        }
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
                    "The replicated log cannot listen on " + peer.address() + ": " + rootOf(e) + ".",
                    "Stop the process that uses the address, or correct the raft address of node " + peer.node()
                            + " in assent.cluster.nodes.",
                    e);
        }
    }

    /** Opens a group. Its directory is created if it is missing, and an existing one is never cleared. */
    private void add(RaftServer server, GroupLog log) throws IOException {
        RaftGroup group = RaftGroup.valueOf(log.id(), founders(log.group()));
        var request = GroupManagementRequest.newAdd(ClientId.randomId(), server.getId(), 0, group, false);
        Optional<Throwable> failure =
                EngineCall.failureOf(() -> server.groupManagementAsync(request)).join();
        if (failure.isPresent()) {
            throw new IOException("Failed to open group " + log.group().number(), failure.get());
        }
        log.open(server.getDivision(log.id()), crashes);
    }

    /**
     * Returns the initial members if this replica is one of them. A replacement learns the members when it is admitted.
     */
    private List<RaftPeer> founders(Topology.Group group) {
        return own.id().equals(topology.self())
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

    private static String rootOf(Throwable failure) {
        Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
        return root.getMessage() == null ? root.toString() : root.getMessage();
    }

    /** Returns a thread group for Ratis, through which the uncaught exceptions of its threads are handled. */
    private ThreadGroup threads() {
        return new ThreadGroup("assent-log-engine") {
            @Override
            public void uncaughtException(Thread thread, Throwable failure) {
                crashes.uncaughtException(thread, failure);
            }
        };
    }
}
