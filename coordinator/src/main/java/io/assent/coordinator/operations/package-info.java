/** Health indicators and transaction metrics for operators. */
@NullMarked
package io.assent.coordinator.operations;

import org.jspecify.annotations.NullMarked;
