/** Internal: keeps Spring caches consistent with distributed transactions. */
@NullMarked
package io.assent.participant.internal.cache;

import org.jspecify.annotations.NullMarked;
