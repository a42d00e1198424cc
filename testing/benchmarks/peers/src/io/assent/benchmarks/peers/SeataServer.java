package io.assent.benchmarks.peers;

import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.seata.core.rpc.netty.NettyServerConfig;
import io.seata.server.ServerApplication;
import java.lang.reflect.Field;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import org.springframework.boot.builder.SpringApplicationBuilder;
import sun.misc.Unsafe;

/**
 * Seata's server with a durable store. The arguments are a data directory, a loopback address, the port for its clients
 * and the one for its console. A member of a cluster also takes its Raft port and the Raft addresses of all members.
 */
public final class SeataServer {

    private SeataServer() {}

    public static void main(String[] arguments) throws Exception {
        System.setProperty("seata.store.file.dir", arguments[0] + "/sessions");
        // Seata and its libraries write their logs below this directory.
        System.setProperty("user.home", arguments[0]);
        System.setProperty("server.address", arguments[1]);
        System.setProperty("seata.server.service-port", arguments[2]);
        System.setProperty("server.servicePort", arguments[2]);
        System.setProperty("server.port", arguments[3]);
        // By default, the server logs several lines for each transaction.
        System.setProperty("logging.level.root", "WARN");
        if (arguments.length > 4) {
            // Raft syncs its log by default.
            System.setProperty("seata.store.mode", "raft");
            System.setProperty("seata.server.raft.group", "default");
            System.setProperty("server.raftPort", arguments[4]);
            System.setProperty("seata.server.raft.server-addr", arguments[5]);
            // Keeps snapshots, and elections that the shared cores would cause, out of the measurement.
            System.setProperty("seata.server.raft.snapshot-interval", "3600");
            System.setProperty("seata.server.raft.election-timeout-ms", "5000");
        } else {
            System.setProperty("seata.store.mode", "file");
            // The default, async, responds before the disk has the change.
            System.setProperty("seata.store.file.flush-disk-mode", "sync");
        }
        // NettyServerConfig reads the Spring environment when it is initialized, so it cannot be changed earlier.
        new SpringApplicationBuilder(ServerApplication.class)
                .initializers(context -> listenOnLoopback())
                .run("-h", "127.0.0.2"); // Seata rejects 127.0.0.1. A single server uses this only as a label.
    }

    /** Seata has no setting for its listening address, so this replaces the constant that names its channel class. */
    private static void listenOnLoopback() {
        try {
            Field instance = Unsafe.class.getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            Unsafe unsafe = (Unsafe) instance.get(null);
            Field channel = NettyServerConfig.class.getField("SERVER_CHANNEL_CLAZZ");
            if (channel.get(null) != NioServerSocketChannel.class) {
                throw new IllegalStateException("Seata is not configured for NIO");
            }
            unsafe.putObject(unsafe.staticFieldBase(channel), unsafe.staticFieldOffset(channel), LoopbackChannel.class);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Failed to restrict Seata to the loopback interface", e);
        }
    }

    /** Binds to the loopback interface, whatever address is requested. */
    public static final class LoopbackChannel extends NioServerSocketChannel {
        @Override
        protected void doBind(SocketAddress address) throws Exception {
            int port = ((InetSocketAddress) address).getPort();
            super.doBind(new InetSocketAddress(System.getProperty("server.address"), port));
        }
    }
}
