/** Internal: runs the work of an initiating method or a template in a transaction, and completes it. */
@NullMarked
package io.assent.participant.internal.initiator;

import org.jspecify.annotations.NullMarked;
