/** The commands that change the cluster, with their plans and their progress. */
@NullMarked
package io.assent.cli.change;

import org.jspecify.annotations.NullMarked;
