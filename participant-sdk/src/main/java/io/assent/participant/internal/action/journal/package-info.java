/** Internal: stores actions in the database of their participant. */
@NullMarked
package io.assent.participant.internal.action.journal;

import org.jspecify.annotations.NullMarked;
