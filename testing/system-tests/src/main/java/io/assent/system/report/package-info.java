/** Evaluates the test reports for the scripts in {@code .ci}. */
@NullMarked
package io.assent.system.report;

import org.jspecify.annotations.NullMarked;
