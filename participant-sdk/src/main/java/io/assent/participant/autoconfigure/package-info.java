/**
 * Internal: Spring Boot auto-configuration for initiators and participants. The resolver uses only the properties, the
 * checks at startup and {@link StandaloneEngineConfiguration}.
 */
@NullMarked
package io.assent.participant.autoconfigure;

import org.jspecify.annotations.NullMarked;
