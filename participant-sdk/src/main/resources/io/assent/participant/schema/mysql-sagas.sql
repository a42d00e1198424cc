-- The saga steps that may still be compensated. A row commits with its step, and is deleted with its compensation or
-- when its saga has closed. The ID is a hash of the saga, the step's name and its key. The time is in milliseconds since
-- the epoch.
CREATE TABLE IF NOT EXISTS assent_saga_step (
    step_id VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    saga_id VARCHAR(200) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    step_name VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    argument_json MEDIUMTEXT CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    result_json MEDIUMTEXT CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    created_at BIGINT NOT NULL,
    CONSTRAINT assent_saga_step_pk PRIMARY KEY (step_id)
) ENGINE = InnoDB;
