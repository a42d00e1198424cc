-- The actions that await confirm or cancel. A row is inserted by a separate transaction before the action is
-- attempted. Times are milliseconds since the epoch. An action whose column failed is 1 is not retried.
-- An action that changes a file has a lock key, which keeps other transactions from changing that file.
CREATE TABLE IF NOT EXISTS assent_action (
    transaction_id VARCHAR(40) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    action_id VARCHAR(36) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    handler_name VARCHAR(200) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
    argument_json MEDIUMTEXT CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    created_at BIGINT NOT NULL,
    next_attempt_at BIGINT NOT NULL,
    attempts INTEGER DEFAULT 0 NOT NULL,
    failed SMALLINT DEFAULT 0 NOT NULL,
    last_error VARCHAR(500),
    lock_key VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin,
    CONSTRAINT assent_action_lock UNIQUE (lock_key),
    CONSTRAINT assent_action_pk PRIMARY KEY (transaction_id, action_id)
) ENGINE = InnoDB;

-- The results of the actions. A row is inserted inside the branch, so it is visible if and only if the action must be
-- confirmed. There is no foreign key, because a branch must neither lock nor depend on seeing the action's row.
CREATE TABLE IF NOT EXISTS assent_action_result (
    transaction_id VARCHAR(40) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    action_id VARCHAR(36) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    result_json MEDIUMTEXT CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    CONSTRAINT assent_action_result_pk PRIMARY KEY (transaction_id, action_id)
) ENGINE = InnoDB;
