-- The latest saga of each idempotency key. A row is deleted once the coordinators have forgotten that saga. The key is a
-- hash of the application's name and the key's text, and the operation one of the saga's name and its fingerprint.
-- running_at is when an execution was last known to run, and check_at orders the cleanup. Both are in milliseconds
-- since the epoch. The unique constraint is the index of the cleanup.
CREATE TABLE IF NOT EXISTS assent_saga_key (
    key_hash VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    operation_hash VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    saga_url VARCHAR(8192) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    resumptions INTEGER NOT NULL,
    running_at BIGINT NOT NULL,
    check_at BIGINT NOT NULL,
    CONSTRAINT assent_saga_key_pk PRIMARY KEY (key_hash),
    CONSTRAINT assent_saga_key_check UNIQUE (check_at, key_hash)
) ENGINE = InnoDB;
