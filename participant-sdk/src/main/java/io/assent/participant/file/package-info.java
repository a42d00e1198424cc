/** For users: files that change only if their distributed transaction commits. */
@NullMarked
package io.assent.participant.file;

import org.jspecify.annotations.NullMarked;
