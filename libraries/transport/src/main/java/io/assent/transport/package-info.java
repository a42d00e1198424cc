/**
 * Support for HTTP connections: secrets and TLS certificates that can be replaced while the process runs, lists of
 * hosts, and limits on responses. The coordinator and the SDK share this package. It is not an API for applications.
 */
@NullMarked
package io.assent.transport;

import org.jspecify.annotations.NullMarked;
