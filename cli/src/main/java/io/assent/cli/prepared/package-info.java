/** The command that lists the prepared branches in participants' databases, and completes them without their services. */
@NullMarked
package io.assent.cli.prepared;

import org.jspecify.annotations.NullMarked;
