/** Tests of the resolver and the client protocol. */
@NullMarked
package io.assent.system.resolver;

import org.jspecify.annotations.NullMarked;
