package io.assent.participant.internal.propagation.grpc;

import io.grpc.Channel;
import io.grpc.ConnectivityState;
import io.grpc.EquivalentAddressGroup;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.NameResolver;
import io.grpc.StatusOr;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Opens channels to single instances of a service, for the calls that only the instance with their branch can execute.
 * Each comes from the builder of the application's channel, and so has its credentials, authority and interceptors. This
 * class is thread-safe.
 */
final class InstanceChannels implements AutoCloseable {

    /** The number of open channels. The least recently used one is closed when its calls have ended. */
    private static final int LIMIT = 256;

    private static final Pattern SCHEME = Pattern.compile("([a-zA-Z][a-zA-Z0-9+.-]*):/.*");

    private record Key(ManagedChannelBuilder<?> builder, InetSocketAddress address) {}

    private final SequencedMap<Key, ManagedChannel> channels = new LinkedHashMap<>(16, 0.75f, true);

    /** Returns the URI in a problem's trailer, or null unless it has a host and a port. */
    static @Nullable URI parse(String text) {
        try {
            URI uri = new URI(text);
            return "grpc".equals(uri.getScheme()) && uri.getHost() != null && uri.getPort() > 0 ? uri : null;
        } catch (URISyntaxException e) {
            return null;
        }
    }

    /**
     * Returns a channel to the instance.
     *
     * @param builder has built the application's channel
     * @param target the target of that channel
     */
    Channel to(URI instance, ManagedChannelBuilder<?> builder, String target, String authority) {
        return to(new Key(builder, new InetSocketAddress(instance.getHost(), instance.getPort())), target, authority);
    }

    @SuppressWarnings("deprecation") // Nothing else gives a configured builder another address.
    private synchronized Channel to(Key key, String target, String authority) {
        ManagedChannel channel = channels.get(key);
        // After a failure, a channel would wait before it connects again, although the instance has just been named.
        if (channel == null || channel.getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            Matcher scheme = SCHEME.matcher(target);
            channel = key.builder()
                    .nameResolverFactory(
                            new FixedAddress(scheme.matches() ? scheme.group(1) : "dns", authority, key.address()))
                    .build();
            Optional.ofNullable(channels.put(key, channel)).ifPresent(ManagedChannel::shutdown);
            if (channels.size() > LIMIT) {
                channels.pollFirstEntry().getValue().shutdown();
            }
        }
        return channel;
    }

    @Override
    public synchronized void close() {
        channels.values().forEach(ManagedChannel::shutdown);
    }

    /** Resolves every target to one address. */
    private static final class FixedAddress extends NameResolver.Factory {

        private final String scheme;
        private final String authority;
        private final InetSocketAddress address;

        FixedAddress(String scheme, String authority, InetSocketAddress address) {
            this.scheme = scheme.toLowerCase(Locale.ROOT);
            this.authority = authority;
            this.address = address;
        }

        @Override
        public String getDefaultScheme() {
            return scheme;
        }

        @Override
        public NameResolver newNameResolver(URI target, NameResolver.Args args) {
            return new NameResolver() {
                @Override
                public String getServiceAuthority() {
                    return authority;
                }

                @Override
                public void start(Listener2 listener) {
                    listener.onResult(ResolutionResult.newBuilder()
                            .setAddressesOrError(StatusOr.fromValue(List.of(new EquivalentAddressGroup(address))))
                            .build());
                }

                @Override
                public void shutdown() {}
            };
        }
    }
}
