/** Markdown reports: result tables, the machine description and profile summaries. */
@NullMarked
package io.assent.benchmarks.report;

import org.jspecify.annotations.NullMarked;
