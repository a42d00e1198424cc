/** Recovers the services' databases to a mark. */
@NullMarked
package io.assent.cli.recovery;

import org.jspecify.annotations.NullMarked;
