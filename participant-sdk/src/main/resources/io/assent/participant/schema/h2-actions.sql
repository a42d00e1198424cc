-- The actions that await confirm or cancel. A row is inserted by a separate transaction before the action is
-- attempted. Times are milliseconds since the epoch. An action whose column failed is 1 is not retried.
-- An action that changes a file has a lock key, which keeps other transactions from changing that file.
CREATE TABLE IF NOT EXISTS assent_action (
    transaction_id CHAR(40) NOT NULL,
    action_id CHAR(36) NOT NULL,
    handler_name VARCHAR(200) NOT NULL,
    argument_json VARCHAR NOT NULL,
    created_at BIGINT NOT NULL,
    next_attempt_at BIGINT NOT NULL,
    attempts INTEGER DEFAULT 0 NOT NULL,
    failed SMALLINT DEFAULT 0 NOT NULL,
    last_error VARCHAR(500),
    lock_key VARCHAR(64),
    CONSTRAINT assent_action_lock UNIQUE (lock_key),
    CONSTRAINT assent_action_pk PRIMARY KEY (transaction_id, action_id)
);

-- The results of the actions. A row is inserted inside the branch, so it is visible if and only if the action must be
-- confirmed. There is no foreign key, because a branch must neither lock nor depend on seeing the action's row.
CREATE TABLE IF NOT EXISTS assent_action_result (
    transaction_id CHAR(40) NOT NULL,
    action_id CHAR(36) NOT NULL,
    result_json VARCHAR NOT NULL,
    CONSTRAINT assent_action_result_pk PRIMARY KEY (transaction_id, action_id)
);
