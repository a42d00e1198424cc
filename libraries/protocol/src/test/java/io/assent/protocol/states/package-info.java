/**
 * Generates the site's state diagrams by exhaustive search, and checks that tests cover every state change.
 */
@NullMarked
package io.assent.protocol.states;

import org.jspecify.annotations.NullMarked;
