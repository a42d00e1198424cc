/** The program behind {@code ./demo}: transfers money between two banks while it kills their processes. */
@NullMarked
package io.assent.demo;

import org.jspecify.annotations.NullMarked;
