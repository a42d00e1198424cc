/** Evaluates the test reports of a CI run. */
@NullMarked
package io.assent.system.report;

import org.jspecify.annotations.NullMarked;
