/** Stub servers for the tests of the HTTP packages. */
@NullMarked
package io.assent.participant.internal.http;

import org.jspecify.annotations.NullMarked;
