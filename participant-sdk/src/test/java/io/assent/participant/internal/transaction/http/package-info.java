/** Tests of the servlet adapter for the called side of a transaction. */
@NullMarked
package io.assent.participant.internal.transaction.http;

import org.jspecify.annotations.NullMarked;
