/** For users: the annotation and the template that begin distributed transactions. */
@NullMarked
package io.assent.participant.initiator;

import org.jspecify.annotations.NullMarked;
