/**
 * Internal: the participant of distributed transactions. Its subpackages form the <i>engine</i>, which {@code engine}
 * describes and assembles, and the Spring integration above it. This package connects the engine's database to an
 * application's data source.
 */
@NullMarked
package io.assent.participant.internal.xa;

import org.jspecify.annotations.NullMarked;
