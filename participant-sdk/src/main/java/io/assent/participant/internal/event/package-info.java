/** Internal: checks that the events in Spring Modulith's registry can be read back. */
@NullMarked
package io.assent.participant.internal.event;

import org.jspecify.annotations.NullMarked;
