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

/** Starts the engine with its groups. */
final class EngineStart {

    private static final Logger LOG = LoggerFactory.getLogger(EngineStart.class);

    private final Topology topology;
    private final OwnReplica own;
    private final LogProperties properties;
    private final @Nullable Tls tls;
    private final Thread.UncaughtExceptionHandler crashes;

    /**
     * A start to come.
     *
     * @param crashes is told when a thread of the engine ends with an exception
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
     * Starts the engine and opens every group; none is open when it throws.
     *
     * @throws StartupRefusedException when it cannot be started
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
                    "The replicated log cannot be started: " + rootOf(e) + ".",
                    "See the cause below; do not delete anything in " + topology.dataDir() + ".",
                    e);
        } finally {
            if (!started && server != null) {
                closeQuietly(server);
            }
        }
    }

    /** Whoever reaches the engine's port can change the log and remove groups, so it takes certificates or a word. */
    private void checkReach(Topology.Peer peer) {
        boolean loopback;
        try {
            loopback = InetAddress.getByName(peer.host()).isLoopbackAddress();
        } catch (UnknownHostException e) {
            throw new StartupRefusedException(
                    "The host of the replicated log, " + peer.host() + ", is not known here.",
                    "Correct the raft address of node " + peer.node() + " in assent.cluster.nodes.",
                    e);
        }
        if (!loopback && tls == null && !properties.open()) {
            throw new StartupRefusedException(
                    "The replicated log would listen on " + peer.address() + ", which others can reach, without"
                            + " certificates: whoever reaches it could change it.",
                    "Set assent.raft.ssl-bundle, or say that only the nodes can reach this address:"
                            + " assent.raft.open=true.");
        }
    }

    private RaftServer build(DataDirectory directory, List<GroupLog> groups) throws IOException {
        Files.createDirectories(directory.groups());
        var byId = groups.stream().collect(Collectors.toMap(GroupLog::id, GroupLog::machine));
        RaftProperties settings = EngineSettings.of(properties, topology.own());
        // The engine opens each directory that it finds when it is made, without its members, and a group that has not
        // written them yet would wait for them for ever. So it finds none, and each group is added with its members.
        EngineSettings.directories(settings, directory.groups().resolve("none"), directory.removed());
        RaftServer server = RaftServer.newBuilder()
                .setServerId(RaftPeerId.valueOf(own.id()))
                .setStateMachineRegistry(id -> Objects.requireNonNull(byId.get(id), "No such group here: " + id))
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
        // The engine would end the process when it cannot bind, and on any uncaught exception of any thread.
        Thread.UncaughtExceptionHandler handler = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        ExitUtils.setTerminateOnUncaughtException(false);
        Thread.setDefaultUncaughtExceptionHandler(handler);
        try {
            server.start();
        } catch (ExitUtils.ExitException e) {
            throw new StartupRefusedException(
                    "The replicated log cannot listen on " + peer.address() + ": " + rootOf(e) + ".",
                    "Stop what uses the address, or correct the raft address of node " + peer.node()
                            + " in assent.cluster.nodes.",
                    e);
        }
    }

    /** Opens a group; its directory is made when there is none, and never emptied when there is one. */
    private void add(RaftServer server, GroupLog log) throws IOException {
        RaftGroup group = RaftGroup.valueOf(log.id(), founders(log.group()));
        var request = GroupManagementRequest.newAdd(ClientId.randomId(), server.getId(), 0, group, false);
        Optional<Throwable> failure =
                EngineCall.failureOf(() -> server.groupManagementAsync(request)).join();
        if (failure.isPresent()) {
            throw new IOException("Group " + log.group().number() + " cannot be opened", failure.get());
        }
        log.open(server.getDivision(log.id()), crashes);
    }

    /** The first members, for a replica that is one of them. Another one learns who they are when it is admitted. */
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
            // The start failed already, and its own cause is what is told.
            LOG.debug("The engine did not close after a start that failed", e);
        }
    }

    private static String rootOf(Throwable failure) {
        Throwable root = NestedExceptionUtils.getMostSpecificCause(failure);
        return root.getMessage() == null ? root.toString() : root.getMessage();
    }

    /** The engine names its threads' handler by their group. */
    private ThreadGroup threads() {
        return new ThreadGroup("assent-log-engine") {
            @Override
            public void uncaughtException(Thread thread, Throwable failure) {
                crashes.uncaughtException(thread, failure);
            }
        };
    }
}
