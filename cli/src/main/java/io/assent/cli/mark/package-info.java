/** Sets and lists marks, which are positions in the logs of all database servers that belong to one instant. */
@NullMarked
package io.assent.cli.mark;

import org.jspecify.annotations.NullMarked;
