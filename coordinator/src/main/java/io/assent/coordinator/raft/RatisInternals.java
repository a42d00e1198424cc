package io.assent.coordinator.raft;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.FileChunkProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.stub.AbstractStub;
import org.apache.ratis.util.AwaitToRun;
import org.apache.ratis.util.PeerProxyMap;
import org.apache.ratis.util.function.CheckedFunction;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Accesses the private members of Ratis. They are all looked up at startup, so that a missing one cannot fail a running
 * node. See {@code docs/internals/ratis.md}.
 */
final class RatisInternals {

    private static final Method START_AS_PEER =
            method(load("server.impl.RaftServerImpl"), "startAsPeer", RaftPeerRole.class);
    private static final Field LOG_STORAGE = field(SegmentedRaftLog.class, "storage", RaftStorage.class);
    private static final Field CACHE_EVICTION = field(SegmentedRaftLog.class, "cacheEviction", AwaitToRun.class);
    private static final Field CLIENT_FACTORY = field(PeerProxyMap.class, "createProxy", CheckedFunction.class);
    private static final Field KNOWN_PEERS = field(PeerProxyMap.class, "peers", Map.class);
    private static final Field KNOWN_PEER = field(load("util.PeerProxyMap$PeerAndProxy"), "peer", RaftPeer.class);
    private static final List<Field> CLIENT_STUBS = stubsOf(load("grpc.server.GrpcServerProtocolClient"));
    private static final Field CHUNK_DATA = field(FileChunkProto.class, "data_", ByteString.class);

    private RatisInternals() {}

    /** Fails if this version of Ratis lacks one of the members. */
    static void verify() {
        // The call initializes this class, which performs the lookups.
    }

    /** Activates a replica that no leader has contacted. The caller must hold the division's monitor. */
    static void startAsFollower(RaftServer.Division division) {
        ReflectionUtils.invokeMethod(START_AS_PEER, division, RaftPeerRole.FOLLOWER);
    }

    /** Replaces the storage through which a log persists the term and the vote. */
    static void replaceStorage(RaftLog log, RaftStorage storage) {
        ReflectionUtils.setField(LOG_STORAGE, log, storage);
    }

    /** Ends the thread that evicts a log's cache. The caller must not hold the log's lock. */
    static void stopCacheEviction(RaftLog log) {
        ((AwaitToRun) Objects.requireNonNull(ReflectionUtils.getField(CACHE_EVICTION, log))).close();
    }

    /** Adds an interceptor to every client that the server creates for a peer from now on. */
    @SuppressWarnings("unchecked")
    static void interceptClients(RaftServer server, ClientInterceptor interceptor) {
        Object proxies = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
        var factory = (CheckedFunction<RaftPeer, Object, IOException>)
                Objects.requireNonNull(ReflectionUtils.getField(CLIENT_FACTORY, proxies));
        CheckedFunction<RaftPeer, Object, IOException> intercepting = peer -> {
            Object client = factory.apply(peer);
            for (Field field : CLIENT_STUBS) {
                if (ReflectionUtils.getField(field, client) instanceof AbstractStub<?> stub) {
                    ReflectionUtils.setField(field, client, stub.withInterceptors(interceptor));
                }
            }
            return client;
        };
        ReflectionUtils.setField(CLIENT_FACTORY, proxies, intercepting);
    }

    /** Returns the address to which the server sends a member's requests. It may differ from the member's own. */
    static String addressOf(RaftServer server, RaftPeer member) {
        Object proxies = ((GrpcServicesImpl) server.getServerRpc()).getProxies();
        Object known = ((Map<?, ?>) Objects.requireNonNull(ReflectionUtils.getField(KNOWN_PEERS, proxies)))
                .get(member.getId());
        return known != null && ReflectionUtils.getField(KNOWN_PEER, known) instanceof RaftPeer peer
                ? peer.getAddress()
                : member.getAddress();
    }

    /** Releases the data of a chunk, which is otherwise immutable. */
    static void clearData(FileChunkProto chunk) {
        ReflectionUtils.setField(CHUNK_DATA, chunk, ByteString.EMPTY);
    }

    private static Class<?> load(String name) {
        return ClassUtils.resolveClassName("org.apache.ratis." + name, RaftServer.class.getClassLoader());
    }

    private static Method method(Class<?> owner, String name, Class<?> parameter) {
        Method method = ReflectionUtils.findMethod(owner, name, parameter);
        if (method == null) {
            throw missing(owner, "method " + name);
        }
        ReflectionUtils.makeAccessible(method);
        return method;
    }

    private static Field field(Class<?> owner, String name, Class<?> type) {
        Field field = ReflectionUtils.findField(owner, name, type);
        if (field == null) {
            throw missing(owner, "field " + name);
        }
        ReflectionUtils.makeAccessible(field);
        return field;
    }

    private static List<Field> stubsOf(Class<?> client) {
        List<Field> stubs = Stream.of(client.getDeclaredFields())
                .filter(field -> AbstractStub.class.isAssignableFrom(field.getType()))
                .toList();
        if (stubs.isEmpty()) {
            throw missing(client, "gRPC stubs");
        }
        stubs.forEach(ReflectionUtils::makeAccessible);
        return stubs;
    }

    private static IllegalStateException missing(Class<?> owner, String member) {
        return new IllegalStateException(owner.getName() + " has no " + member
                + ". Use the version of Ratis that docs/internals/ratis.md names.");
    }
}
