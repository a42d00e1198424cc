/** Tests of the MySQL and MariaDB dialects. */
@NullMarked
package io.assent.participant.internal.jdbc.dialect.mysql;

import org.jspecify.annotations.NullMarked;
