/**
 * Authentication and authorization of callers, the allowlist and credentials for outgoing requests, and the startup
 * checks of the security configuration.
 */
@NullMarked
package io.assent.coordinator.security;

import org.jspecify.annotations.NullMarked;
