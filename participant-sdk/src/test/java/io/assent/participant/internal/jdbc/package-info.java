/** Tests of branches and participant tables on each database engine. */
@NullMarked
package io.assent.participant.internal.jdbc;

import org.jspecify.annotations.NullMarked;
