/** The commands that create and verify the backup of a whole cluster. */
@NullMarked
package io.assent.cli.backup;

import org.jspecify.annotations.NullMarked;
