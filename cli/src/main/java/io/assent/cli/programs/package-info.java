/** Finds and runs the programs of the database engines. */
@NullMarked
package io.assent.cli.programs;

import org.jspecify.annotations.NullMarked;
