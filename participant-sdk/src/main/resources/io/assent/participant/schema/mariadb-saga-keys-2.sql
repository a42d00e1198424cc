-- Extends the table of the script without "-2". outcome is the result or the final exception of the saga outcome_saga,
-- and executions counts the executions in that saga that store an outcome. The other columns are null unless the service
-- is to resume the call by itself. due_at is the time of its next attempt, in milliseconds since the epoch.
ALTER TABLE assent_saga_key
    ADD COLUMN outcome_saga VARCHAR(200) CHARACTER SET ascii COLLATE ascii_bin,
    ADD COLUMN executions INTEGER,
    ADD COLUMN outcome MEDIUMTEXT CHARACTER SET utf8mb4,
    ADD COLUMN saga_name VARCHAR(128) CHARACTER SET utf8mb4,
    ADD COLUMN argument_json MEDIUMTEXT CHARACTER SET utf8mb4,
    ADD COLUMN attempts INTEGER,
    ADD COLUMN due_at BIGINT,
    ADD COLUMN last_error VARCHAR(500) CHARACTER SET utf8mb4,
    ADD INDEX assent_saga_key_due (due_at);
