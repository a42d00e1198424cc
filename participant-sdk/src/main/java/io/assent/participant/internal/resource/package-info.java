/** Internal: the interfaces by which a branch reaches its database and its records. */
@NullMarked
package io.assent.participant.internal.resource;

import org.jspecify.annotations.NullMarked;
