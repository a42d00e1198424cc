/** The options that all commands share. */
@NullMarked
package io.assent.cli.options;

import org.jspecify.annotations.NullMarked;
