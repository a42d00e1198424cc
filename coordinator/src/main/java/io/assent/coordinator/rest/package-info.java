/** The REST API for transactions: request validation, outcome lookups, responses and problem details. */
@NullMarked
package io.assent.coordinator.rest;

import org.jspecify.annotations.NullMarked;
