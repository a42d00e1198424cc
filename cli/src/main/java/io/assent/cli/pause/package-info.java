/** The command that runs another program in a commit pause. */
@NullMarked
package io.assent.cli.pause;

import org.jspecify.annotations.NullMarked;
