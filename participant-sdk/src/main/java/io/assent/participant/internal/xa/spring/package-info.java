/** Internal: runs the application's Spring transactions as units of work in a branch. */
@NullMarked
package io.assent.participant.internal.xa.spring;

import org.jspecify.annotations.NullMarked;
