/** Fixtures shared by the system tests. */
@NullMarked
package io.assent.system;

import org.jspecify.annotations.NullMarked;
