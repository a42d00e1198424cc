/** Tests of a cluster that runs with TLS, roles and signatures. */
@NullMarked
package io.assent.system.security;

import org.jspecify.annotations.NullMarked;
