/** The command that ends all transactions which wait for a service that will never return. */
@NullMarked
package io.assent.cli.retire;

import org.jspecify.annotations.NullMarked;
