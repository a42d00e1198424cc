/** Internal: stages file changes as actions, and renames them into place. */
@NullMarked
package io.assent.participant.internal.file;

import org.jspecify.annotations.NullMarked;
