/** Tests of files, caches, events and several databases in one service. */
@NullMarked
package io.assent.participant.resources;

import org.jspecify.annotations.NullMarked;
