/**
 * Internal: a call between services, independent of its transport. The rules for transactions and sagas see a call only
 * through these types, and each transport has adapters that translate to them.
 *
 * <ul>
 *   <li>The calling side describes its call in a {@link CallRequest}, and reports a {@link CallResult}.
 *   <li>The called side implements {@link ServedCall}.
 * </ul>
 */
@NullMarked
package io.assent.participant.internal.call;

import org.jspecify.annotations.NullMarked;
