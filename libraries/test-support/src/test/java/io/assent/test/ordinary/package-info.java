/** Correct application code of the kind that tutorials show, which must work unchanged against a real coordinator. */
@NullMarked
package io.assent.test.ordinary;

import org.jspecify.annotations.NullMarked;
