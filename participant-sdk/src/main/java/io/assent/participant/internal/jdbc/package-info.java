/** Internal: branches in a relational database, the participant tables, and the built-in dialects. */
@NullMarked
package io.assent.participant.internal.jdbc;

import org.jspecify.annotations.NullMarked;
