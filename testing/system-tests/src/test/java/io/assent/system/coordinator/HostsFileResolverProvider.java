package io.assent.system.coordinator;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolver.LookupPolicy;
import java.net.spi.InetAddressResolverProvider;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.context.annotation.Configuration;

/**
 * Resolves host names for one process from a file that a test can change at any time. Each line holds a name and an
 * address.
 */
public final class HostsFileResolverProvider extends InetAddressResolverProvider {

    /** The system property that holds the path of the file. */
    static final String FILE_PROPERTY = "assent.test.hosts";

    @Override
    public InetAddressResolver get(Configuration configuration) {
        InetAddressResolver fallback = configuration.builtinResolver();
        Path file = Path.of(System.getProperty(FILE_PROPERTY));
        return new InetAddressResolver() {
            @Override
            public Stream<InetAddress> lookupByName(String host, LookupPolicy policy) throws UnknownHostException {
                byte @Nullable [] address = find(file, host);
                return address == null
                        ? fallback.lookupByName(host, policy)
                        : Stream.of(InetAddress.getByAddress(host, address));
            }

            @Override
            public String lookupByAddress(byte[] address) throws UnknownHostException {
                return fallback.lookupByAddress(address);
            }
        };
    }

    private static byte @Nullable [] find(Path file, String host) throws UnknownHostException {
        try {
            List<String> lines = Files.readAllLines(file);
            for (String line : lines) {
                if (line.startsWith(host + " ")) {
                    return InetAddress.getByName(line.substring(host.length() + 1))
                            .getAddress();
                }
            }
            return null;
        } catch (IOException e) {
            UnknownHostException unknown = new UnknownHostException(host);
            unknown.initCause(e);
            throw unknown;
        }
    }

    @Override
    public String name() {
        return "hosts in a file";
    }
}
