/** The command-line tool for operators. It uses only the public REST API and the backup files. */
@NullMarked
package io.assent.cli;

import org.jspecify.annotations.NullMarked;
