/** For users: {@code @Branch}, the transaction context, and the exceptions of the SDK. */
@NullMarked
package io.assent.participant;

import org.jspecify.annotations.NullMarked;
