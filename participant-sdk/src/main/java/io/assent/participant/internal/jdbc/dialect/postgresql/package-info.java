/** Internal: the PostgreSQL dialect. */
@NullMarked
package io.assent.participant.internal.jdbc.dialect.postgresql;

import org.jspecify.annotations.NullMarked;
