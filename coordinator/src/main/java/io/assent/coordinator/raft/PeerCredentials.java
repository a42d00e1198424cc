package io.assent.coordinator.raft;

import io.assent.transport.BearerToken;
import io.assent.transport.Tls;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.jspecify.annotations.Nullable;

/**
 * The credentials with which the nodes authenticate on the Raft port.
 *
 * @param tls this node's certificate and the cluster's authority, or null to replicate without TLS
 * @param secrets supplies the current secrets of the nodes, of which a peer must hold one unless TLS is used
 */
public record PeerCredentials(@Nullable Tls tls, Supplier<List<BearerToken>> secrets) {

    /** Carries the sender's tokens. */
    static final Metadata.Key<String> HEADER = Metadata.Key.of("assent-peer", Metadata.ASCII_STRING_MARSHALLER);

    /**
     * One token for each secret of a node. A token proves knowledge of the secret, but grants nothing in the REST API.
     * In the header, the tokens follow a version and are separated by spaces.
     */
    record PeerTokens(List<BearerToken> tokens) {
        static final PeerTokens NONE = new PeerTokens(List.of());

        static PeerTokens parse(String header) {
            Stream<String> afterVersion = Stream.of(header.split(" ")).skip(1);
            return new PeerTokens(afterVersion.map(BearerToken::of).toList());
        }

        String toHeader() {
            return tokens.stream().map(token -> " " + token.text()).collect(Collectors.joining("", "v1", ""));
        }

        boolean hasSecret() {
            return !tokens.isEmpty();
        }

        boolean sharesSecretWith(PeerTokens other) {
            return tokens.stream().anyMatch(token -> other.tokens.stream().anyMatch(token::matches));
        }
    }

    PeerTokens ownTokens() {
        return new PeerTokens(secrets.get().stream()
                .map(secret -> secret.derive("assent raft peer"))
                .toList());
    }

    boolean accepts(PeerTokens sender) {
        PeerTokens own = ownTokens();
        return tls != null || !own.hasSecret() || sender.sharesSecretWith(own);
    }

    /** Returns whether the sender has a secret, and this node has no means to authenticate it. */
    boolean lacksSecretOf(PeerTokens sender) {
        return tls == null && sender.hasSecret() && secrets.get().isEmpty();
    }

    Optional<GrpcTlsConfig> tlsConfig() {
        return Optional.ofNullable(tls).map(own -> new GrpcTlsConfig(own.keyManager(), own.trustManager(), true));
    }
}
