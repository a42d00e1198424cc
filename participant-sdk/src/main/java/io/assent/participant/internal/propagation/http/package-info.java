/**
 * Internal: adapts HTTP to the calling side of a transaction or saga. {@link PropagationInterceptor} serves {@code
 * RestClient} and {@code RestTemplate}, and there are {@link WebClientPropagation} and {@link FeignPropagation}. All of
 * them reach the rules through an {@code HttpCall}. The two filters serve incoming requests.
 */
@NullMarked
package io.assent.participant.internal.propagation.http;

import org.jspecify.annotations.NullMarked;
