/** Internal: the assembly of a participant's database, with its schema and its action journal. */
@NullMarked
package io.assent.participant.internal.jdbc;

import org.jspecify.annotations.NullMarked;
