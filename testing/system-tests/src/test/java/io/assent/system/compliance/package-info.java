/** Runs the compliance kit against correct and defective participants. */
@NullMarked
package io.assent.system.compliance;

import org.jspecify.annotations.NullMarked;
