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

    /** Carries {@link #proofs}. Earlier releases do not send it. */
    static final Metadata.Key<String> HEADER = Metadata.Key.of("assent-peer", Metadata.ASCII_STRING_MARSHALLER);

    /** Returns values that prove knowledge of the secrets, and that grant nothing in the REST API. */
    String proofs() {
        return Stream.concat(Stream.of("v1"), derived().map(BearerToken::text)).collect(Collectors.joining(" "));
    }

    boolean accepts(String proofs) {
        List<BearerToken> own = derived().toList();
        return tls != null
                || own.isEmpty()
                || Stream.of(proofs.split(" "))
                        .map(BearerToken::of)
                        .anyMatch(proof -> own.stream().anyMatch(proof::matches));
    }

    /** Returns whether the sender has a secret, and this node has no means to authenticate it. */
    boolean lacksSecretOf(String proofs) {
        return tls == null && proofs.contains(" ") && secrets.get().isEmpty();
    }

    private Stream<BearerToken> derived() {
        return secrets.get().stream().map(secret -> secret.derive("assent raft peer"));
    }

    Optional<GrpcTlsConfig> tlsConfig() {
        return Optional.ofNullable(tls).map(own -> new GrpcTlsConfig(own.keyManager(), own.trustManager(), true));
    }
}
