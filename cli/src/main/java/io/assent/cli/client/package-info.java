/** The HTTP client, with credentials, limits and failover between endpoints. */
@NullMarked
package io.assent.cli.client;

import org.jspecify.annotations.NullMarked;
