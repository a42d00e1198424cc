-- The outcome of each branch. A row with fact 'C' is inserted inside the branch, so it is visible if and only if the
-- branch has committed. A row with fact 'A' is a tombstone. It is inserted by a separate transaction and prevents the
-- branch from ever committing.
-- The collation and the engine are explicit, because IDs must be compared byte by byte and only InnoDB supports XA.
CREATE TABLE IF NOT EXISTS assent_branch (
    transaction_id VARCHAR(40) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    participant VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    fact CHAR(1) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    CONSTRAINT assent_branch_pk PRIMARY KEY (transaction_id, participant),
    CONSTRAINT assent_branch_fact CHECK (fact IN ('C', 'A'))
) ENGINE = InnoDB;

-- Pre-committed branches of three-phase commit, with the members of their transaction.
CREATE TABLE IF NOT EXISTS assent_known (
    transaction_id VARCHAR(40) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    participant VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    members MEDIUMTEXT CHARACTER SET utf8mb4 COLLATE utf8mb4_bin NOT NULL,
    CONSTRAINT assent_known_pk PRIMARY KEY (transaction_id, participant)
) ENGINE = InnoDB;

-- The participant ID, and the incarnations and retention horizons of the coordinator groups.
CREATE TABLE IF NOT EXISTS assent_meta (
    meta_key VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    meta_value VARCHAR(64) CHARACTER SET ascii COLLATE ascii_bin NOT NULL,
    CONSTRAINT assent_meta_pk PRIMARY KEY (meta_key)
) ENGINE = InnoDB;
