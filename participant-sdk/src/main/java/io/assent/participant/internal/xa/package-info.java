/** Internal: the participant of distributed transactions. This package assembles one of its databases. */
@NullMarked
package io.assent.participant.internal.xa;

import org.jspecify.annotations.NullMarked;
