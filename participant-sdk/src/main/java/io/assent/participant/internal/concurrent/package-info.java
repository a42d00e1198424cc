/** Internal: creates the SDK's own threads, and handles interrupts of the application's. */
@NullMarked
package io.assent.participant.internal.concurrent;

import org.jspecify.annotations.NullMarked;
