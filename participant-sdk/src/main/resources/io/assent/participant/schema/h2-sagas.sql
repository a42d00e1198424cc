-- The saga steps that may still be compensated. A row commits with its step, and is deleted with its compensation or
-- when its saga has closed. The ID is a hash of the saga, the step's name and its key. The time is in milliseconds since
-- the epoch.
CREATE TABLE IF NOT EXISTS assent_saga_step (
    step_id VARCHAR(64) NOT NULL,
    saga_id VARCHAR(200) NOT NULL,
    step_name VARCHAR(64) NOT NULL,
    argument_json VARCHAR NOT NULL,
    result_json VARCHAR NOT NULL,
    created_at BIGINT NOT NULL,
    CONSTRAINT assent_saga_step_pk PRIMARY KEY (step_id)
);
