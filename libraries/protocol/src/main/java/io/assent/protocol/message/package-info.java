/** The messages and replies exchanged between coordinators and participants, and their JSON representations. */
@NullMarked
package io.assent.protocol.message;

import org.jspecify.annotations.NullMarked;
