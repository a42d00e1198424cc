/** Tests of the participant's branch records and ledger in its own tables. */
@NullMarked
package io.assent.participant.internal.xa.store;

import org.jspecify.annotations.NullMarked;
