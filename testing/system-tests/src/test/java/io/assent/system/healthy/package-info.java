/** Tests that nothing aborts on a slow network and a busy machine, as long as nothing fails or conflicts. */
@NullMarked
package io.assent.system.healthy;

import org.jspecify.annotations.NullMarked;
