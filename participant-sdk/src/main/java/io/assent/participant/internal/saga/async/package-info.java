/** Internal: carries a saga to the threads of circuit breakers and asynchronous methods. */
@NullMarked
package io.assent.participant.internal.saga.async;

import org.jspecify.annotations.NullMarked;
