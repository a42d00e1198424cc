/** Tests that the programs and the stored data of earlier releases keep working. */
@NullMarked
package io.assent.system.compatibility;

import org.jspecify.annotations.NullMarked;
