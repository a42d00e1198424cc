/** The connection through which a command reads a participant's database. */
@NullMarked
package io.assent.cli.jdbc;

import org.jspecify.annotations.NullMarked;
