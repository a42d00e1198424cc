package io.assent.coordinator.security;

import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.autoconfigure.web.server.ManagementPortType;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.web.server.Ssl;
import org.springframework.core.env.Environment;

/**
 * An HTTP port of this node.
 *
 * @param prefix the prefix of its properties, such as {@code server}
 * @param address the address on which it listens, or {@code null} for every interface
 */
record Listener(String prefix, @Nullable InetAddress address, boolean usesTls) {

    /** Returns the main port, followed by Actuator's if that has its own. */
    static List<Listener> allOf(Environment environment) {
        Binder binder = Binder.get(environment);
        Listener main = of(binder, "server", false);
        return ManagementPortType.get(environment) == ManagementPortType.DIFFERENT
                ? List.of(main, of(binder, "management.server", main.usesTls()))
                : List.of(main);
    }

    private static Listener of(Binder binder, String prefix, boolean usesTlsByDefault) {
        return new Listener(
                prefix,
                binder.bind(prefix + ".address", InetAddress.class).orElse(null),
                binder.bind(prefix + ".ssl", Ssl.class)
                        .map(ssl -> ssl.isEnabled())
                        .orElseGet(() -> usesTlsByDefault));
    }

    boolean isLoopback() {
        return address != null && address.isLoopbackAddress();
    }

    /** Returns the start of a sentence about a port that other hosts can reach. */
    String exposure() {
        return "The node would listen on " + (address == null ? "every interface" : address.getHostAddress()) + " ("
                + prefix + ".address), which is reachable from other hosts,";
    }
}
