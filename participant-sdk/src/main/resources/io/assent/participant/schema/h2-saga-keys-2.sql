-- Extends the table of the script without "-2". outcome is the result or the final exception of the saga outcome_saga,
-- and executions counts the executions in that saga that store an outcome. The other columns are null unless the service
-- is to resume the call by itself. due_at is the time of its next attempt, in milliseconds since the epoch.
ALTER TABLE assent_saga_key ADD (
    outcome_saga VARCHAR(200),
    executions INTEGER,
    outcome TEXT,
    saga_name VARCHAR(128),
    argument_json TEXT,
    attempts INTEGER,
    due_at BIGINT,
    last_error VARCHAR(500)
);
CREATE INDEX assent_saga_key_due ON assent_saga_key (due_at);
