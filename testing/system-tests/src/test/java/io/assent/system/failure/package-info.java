/** Tests that kill, pause, wipe and partition real processes while the banks transfer money. */
@NullMarked
package io.assent.system.failure;

import org.jspecify.annotations.NullMarked;
