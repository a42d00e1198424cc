package io.assent.benchmarks.peers;

import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.seata.core.rpc.netty.NettyServerConfig;
import io.seata.server.ServerApplication;
import java.lang.reflect.Field;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Map;
import org.springframework.boot.builder.SpringApplicationBuilder;
import sun.misc.Unsafe;

/**
 * Seata's server with a durable file store. The arguments are a data directory, the loopback port for its clients and
 * the one for its console.
 */
public final class SeataServer {

    private SeataServer() {}

    public static void main(String[] arguments) throws Exception {
        Map.of(
                        "seata.store.mode",
                        "file",
                        "seata.store.file.dir",
                        arguments[0] + "/sessions",
                        // The default, async, responds before the disk has the change.
                        "seata.store.file.flush-disk-mode",
                        "sync",
                        "seata.server.service-port",
                        arguments[1],
                        "server.servicePort",
                        arguments[1],
                        "server.address",
                        "127.0.0.1",
                        "server.port",
                        arguments[2],
                        // Seata and its libraries write their logs below this directory.
                        "user.home",
                        arguments[0],
                        // By default, the server logs several lines for each transaction.
                        "logging.level.root",
                        "WARN")
                .forEach(System::setProperty);
        // NettyServerConfig reads the Spring environment when it is initialized, so it cannot be changed earlier.
        new SpringApplicationBuilder(ServerApplication.class)
                .initializers(context -> listenOnLoopback())
                .run("-h", "127.0.0.2"); // Only a label in transaction IDs. Seata rejects 127.0.0.1 there.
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
            super.doBind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        }
    }
}
