/** The commands that list, show, abort and resolve transactions. */
@NullMarked
package io.assent.cli.transactions;

import org.jspecify.annotations.NullMarked;
