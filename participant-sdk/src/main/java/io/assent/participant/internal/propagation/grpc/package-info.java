/**
 * Internal: adapts gRPC to the rules for a call, on both sides. Assent's request headers travel as metadata, and its
 * response headers as trailers.
 *
 * <ul>
 *   <li>{@code ClientPropagation} serves the calling side. A {@code UnaryCall} carries a transaction or saga, and a {@code
 *       PlainCall} carries neither.
 *   <li>{@link ServerPropagation} serves the called side. A {@code ServedGrpcCall} holds the response until the rules
 *       have seen it.
 * </ul>
 */
@NullMarked
package io.assent.participant.internal.propagation.grpc;

import org.jspecify.annotations.NullMarked;
