/** Tests of sagas in a running service. */
@NullMarked
package io.assent.participant.sagas;

import org.jspecify.annotations.NullMarked;
