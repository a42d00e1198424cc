package org.apache.shardingsphere.driver.jdbc.core.connection;

import java.sql.Connection;

/** Stands in for the type by which the SDK recognizes ShardingSphere, which is too large for a test dependency. */
public interface ShardingSphereConnection extends Connection {}
