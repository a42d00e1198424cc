/** Internal: creates the SDK's own threads. */
@NullMarked
package io.assent.participant.internal.concurrent;

import org.jspecify.annotations.NullMarked;
