/** Named crash points for a bank process. They are packaged in a separate jar that only tests use. */
@NullMarked
package io.assent.bank.crash;

import org.jspecify.annotations.NullMarked;
