/** An Actuator endpoint that shows operators and the demo which branches are prepared and awaiting an outcome. */
@NullMarked
package io.assent.bank.prepared;

import org.jspecify.annotations.NullMarked;
