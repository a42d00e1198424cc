/** The coordinator application: its entry point, defaults, and the assembly and lifecycle of its engine. */
@NullMarked
package io.assent.coordinator;

import org.jspecify.annotations.NullMarked;
