/** Internal: Spring Boot auto-configuration for initiators and participants. */
@NullMarked
package io.assent.participant.autoconfigure;

import org.jspecify.annotations.NullMarked;
