/** The resolver, which runs the participant's engine for branches that thin clients have prepared. */
@NullMarked
package io.assent.resolver;

import org.jspecify.annotations.NullMarked;
