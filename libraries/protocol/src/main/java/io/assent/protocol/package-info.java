/**
 * Core types shared by all commit protocols: transaction ids, members, votes and outcomes.
 *
 * <p>Comments in this module cite the rule ids and section numbers of {@code docs/internals/rules.md}.
 */
@NullMarked
package io.assent.protocol;

import org.jspecify.annotations.NullMarked;
