/** The commands that list and show sagas, and intervene in them. */
@NullMarked
package io.assent.cli.sagas;

import org.jspecify.annotations.NullMarked;
