/** Finds deadlocks between services in the waits that participants report. */
@NullMarked
package io.assent.protocol.deadlock;

import org.jspecify.annotations.NullMarked;
