/** The command that runs a coordinator and resolvers on a developer's machine. */
@NullMarked
package io.assent.cli.dev;

import org.jspecify.annotations.NullMarked;
