/** Internal: the security settings, JSON mappers and other support that the HTTP packages share. */
@NullMarked
package io.assent.participant.internal.http;

import org.jspecify.annotations.NullMarked;
