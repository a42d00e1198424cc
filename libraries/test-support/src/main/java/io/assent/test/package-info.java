/** Support for testing an application against a real coordinator. Start with {@link io.assent.test.AssentTest}. */
@NullMarked
package io.assent.test;

import org.jspecify.annotations.NullMarked;
