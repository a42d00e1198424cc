/** For users: actions, which let a system without XA take part in a transaction through try, confirm and cancel. */
@NullMarked
package io.assent.participant.action;

import org.jspecify.annotations.NullMarked;
