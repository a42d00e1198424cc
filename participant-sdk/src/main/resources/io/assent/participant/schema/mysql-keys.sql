-- The transaction of each idempotency key. A row with state 'C' is inserted inside the initiator's branch, so it is
-- visible if and only if that branch has committed. A row with state 'P' is inserted by a separate transaction before
-- the commit is requested, and counts only if its transaction has committed. The key is a hash of the application's
-- name and the key's text, and the operation one of the transaction's name and its fingerprint. A row is deleted once
-- the coordinators have forgotten its transaction. The unique constraint is the index of that cleanup.
CREATE TABLE IF NOT EXISTS assent_key (
    key_hash VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    operation_hash VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    transaction_id VARCHAR(40) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    key_state VARCHAR(1) NOT NULL,
    result_json MEDIUMTEXT CHARACTER SET utf8mb4,
    CONSTRAINT assent_key_pk PRIMARY KEY (key_hash),
    CONSTRAINT assent_key_transaction UNIQUE (transaction_id, key_hash)
) ENGINE = InnoDB;
