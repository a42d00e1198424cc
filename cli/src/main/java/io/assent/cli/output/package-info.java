/** Tables, JSON, error messages and exit codes. */
@NullMarked
package io.assent.cli.output;

import org.jspecify.annotations.NullMarked;
