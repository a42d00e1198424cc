/** Tests of coordinator processes without banks. */
@NullMarked
package io.assent.system.coordinator;

import org.jspecify.annotations.NullMarked;
