/** Internal: the access to a database that branches, actions and saga steps share. */
@NullMarked
package io.assent.participant.internal.jdbc;

import org.jspecify.annotations.NullMarked;
