/** The entry points: the coordinator application, the embedded node for tests, and the training run. */
@NullMarked
package io.assent.coordinator;

import org.jspecify.annotations.NullMarked;
