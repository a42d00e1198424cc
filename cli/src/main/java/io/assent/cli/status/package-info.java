/** The state and the health of the nodes and groups. */
@NullMarked
package io.assent.cli.status;

import org.jspecify.annotations.NullMarked;
