-- The outcome of each branch. A row with fact 'C' is inserted inside the branch, so it is visible if and only if the
-- branch has committed. A row with fact 'A' is a tombstone. It is inserted by a separate transaction and prevents the
-- branch from ever committing.
-- The collation is explicit, because IDs must be compared byte by byte. There is no check constraint, because
-- PostgreSQL would plan its expression for every insert.
CREATE TABLE IF NOT EXISTS assent_branch (
    transaction_id VARCHAR(40) COLLATE "C" NOT NULL,
    participant VARCHAR(64) COLLATE "C" NOT NULL,
    fact VARCHAR(1) NOT NULL,
    CONSTRAINT assent_branch_pk PRIMARY KEY (transaction_id, participant)
);

-- Pre-committed branches of three-phase commit, with the members of their transaction.
CREATE TABLE IF NOT EXISTS assent_known (
    transaction_id VARCHAR(40) COLLATE "C" NOT NULL,
    participant VARCHAR(64) COLLATE "C" NOT NULL,
    members TEXT NOT NULL,
    CONSTRAINT assent_known_pk PRIMARY KEY (transaction_id, participant)
);

-- The participant ID, and the incarnations and retention horizons of the coordinator groups.
CREATE TABLE IF NOT EXISTS assent_meta (
    meta_key VARCHAR(64) COLLATE "C" NOT NULL,
    meta_value VARCHAR(64) COLLATE "C" NOT NULL,
    CONSTRAINT assent_meta_pk PRIMARY KEY (meta_key)
);
