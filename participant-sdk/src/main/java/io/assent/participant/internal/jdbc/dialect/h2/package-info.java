/** Internal: the H2 dialect. */
@NullMarked
package io.assent.participant.internal.jdbc.dialect.h2;

import org.jspecify.annotations.NullMarked;
