/** Internal: the analysis of SQL text, and helpers that run statements. */
@NullMarked
package io.assent.participant.internal.jdbc.sql;

import org.jspecify.annotations.NullMarked;
