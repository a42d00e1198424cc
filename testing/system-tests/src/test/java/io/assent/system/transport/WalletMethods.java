package io.assent.system.transport;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** The gRPC methods of a {@link Wallet}, as a generator would describe them. Their messages are text. */
final class WalletMethods {

    private static final MethodDescriptor.Marshaller<String> TEXT = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(String text) {
            return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public String parse(InputStream bytes) {
            try {
                return new String(bytes.readAllBytes(), StandardCharsets.UTF_8);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    static final String SERVICE = "shop.v1.Wallet";
    static final MethodDescriptor<String, String> EXECUTE = unary("Execute").build();
    static final MethodDescriptor<String, String> QUERY =
            unary("Query").setSafe(true).build();

    /** The metadata that names the user of a call. */
    static final Metadata.Key<String> USER = Metadata.Key.of("user", Metadata.ASCII_STRING_MARSHALLER);

    /** Responds with the call's {@link #USER}. */
    static final MethodDescriptor<String, String> WHO_AM_I = unary("WhoAmI").build();

    /** Responds with the seconds until the call's deadline. */
    static final MethodDescriptor<String, String> DEADLINE = unary("Deadline").build();

    /** Responds inside a {@code @Branch} method, which then fails. */
    static final MethodDescriptor<String, String> RESPOND_IN_BRANCH =
            unary("RespondInBranch").build();

    /** Responds inside a {@code @DistributedTransactional} method, whose transaction then aborts. */
    static final MethodDescriptor<String, String> RESPOND_IN_TRANSACTION =
            unary("RespondInTransaction").build();

    /** Runs a step in a {@code @Saga} method, and then responds with an error without throwing. */
    static final MethodDescriptor<String, String> DECLINE_IN_SAGA =
            unary("DeclineInSaga").build();

    static final MethodDescriptor<String, String> STREAM = unary("Stream")
            .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
            .build();

    private WalletMethods() {}

    private static MethodDescriptor.Builder<String, String> unary(String name) {
        return MethodDescriptor.newBuilder(TEXT, TEXT)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(MethodDescriptor.generateFullMethodName(SERVICE, name));
    }
}
