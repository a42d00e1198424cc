/** A sample bank service that keeps accounts in its own database and transfers money between banks. */
@NullMarked
package io.assent.bank;

import org.jspecify.annotations.NullMarked;
