/** Tests of the same calls between services over HTTP and gRPC. */
@NullMarked
package io.assent.system.transport;

import org.jspecify.annotations.NullMarked;
