/** For users: the extension point that adds support for a database engine. */
@NullMarked
package io.assent.participant.facts;

import org.jspecify.annotations.NullMarked;
