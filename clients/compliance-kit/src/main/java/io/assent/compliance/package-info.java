/** Tests a participant in any language against a real coordinator, with message faults and kills. */
@NullMarked
package io.assent.compliance;

import org.jspecify.annotations.NullMarked;
