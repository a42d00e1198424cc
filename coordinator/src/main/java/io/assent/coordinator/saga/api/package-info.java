/** The HTTP routes of sagas: the MicroProfile LRA protocol for applications, and the REST API for operators. */
@NullMarked
package io.assent.coordinator.saga.api;

import org.jspecify.annotations.NullMarked;
