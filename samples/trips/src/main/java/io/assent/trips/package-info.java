/** One application that runs as a travel agency, an airline or a hotel. {@link io.assent.trips.Agency} has the saga. */
@NullMarked
package io.assent.trips;

import org.jspecify.annotations.NullMarked;
