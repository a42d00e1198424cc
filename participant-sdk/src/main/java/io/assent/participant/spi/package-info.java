/** For users: the interfaces through which a kind of resource takes part in transactions. */
@NullMarked
package io.assent.participant.spi;

import org.jspecify.annotations.NullMarked;
