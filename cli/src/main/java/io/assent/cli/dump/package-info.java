/** Dumps the services' databases at one instant. */
@NullMarked
package io.assent.cli.dump;

import org.jspecify.annotations.NullMarked;
