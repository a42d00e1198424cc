/** Internal: runs sagas, their steps and their compensations, and keeps the records of the steps. */
@NullMarked
package io.assent.participant.internal.saga;

import org.jspecify.annotations.NullMarked;
