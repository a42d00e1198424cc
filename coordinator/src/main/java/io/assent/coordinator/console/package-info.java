/** Serves the operator console, a set of static files that loads all its data from the REST API. */
@NullMarked
package io.assent.coordinator.console;

import org.jspecify.annotations.NullMarked;
