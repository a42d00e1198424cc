/** Internal: records actions in a journal, and confirms or cancels them once their branch has ended. */
@NullMarked
package io.assent.participant.internal.action;

import org.jspecify.annotations.NullMarked;
