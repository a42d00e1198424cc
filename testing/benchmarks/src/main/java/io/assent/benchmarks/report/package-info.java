/** Markdown reports: result tables, the chart, the targets and the description of the machine. */
@NullMarked
package io.assent.benchmarks.report;

import org.jspecify.annotations.NullMarked;
