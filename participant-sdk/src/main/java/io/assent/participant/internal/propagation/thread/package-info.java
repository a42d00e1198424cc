/** Internal: carries transactions and sagas to the threads of circuit breakers and asynchronous methods. */
@NullMarked
package io.assent.participant.internal.propagation.thread;

import org.jspecify.annotations.NullMarked;
