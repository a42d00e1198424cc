/** A shop whose orders take effect in all of its resources or in none. {@link io.assent.checkout.Checkout} places them. */
@NullMarked
package io.assent.checkout;

import org.jspecify.annotations.NullMarked;
