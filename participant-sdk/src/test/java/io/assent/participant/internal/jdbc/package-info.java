/** Tests of the schema, and support for the tests of the JDBC packages. */
@NullMarked
package io.assent.participant.internal.jdbc;

import org.jspecify.annotations.NullMarked;
