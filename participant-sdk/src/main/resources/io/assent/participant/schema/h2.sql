-- The outcome of each branch. A row with fact 'C' is inserted inside the branch, so it is visible if and only if the
-- branch has committed. A row with fact 'A' is a tombstone. It is inserted by a separate transaction and prevents the
-- branch from ever committing.
-- The check avoids IN and OR, because H2 binds their set of values to the session that creates the table. After that
-- session has closed, H2 would reject every row until the database is reopened.
CREATE TABLE IF NOT EXISTS assent_branch (
    transaction_id CHAR(40) NOT NULL,
    participant VARCHAR(64) NOT NULL,
    fact CHAR(1) NOT NULL,
    CONSTRAINT assent_branch_pk PRIMARY KEY (transaction_id, participant),
    CONSTRAINT assent_branch_fact CHECK (CASE fact WHEN 'C' THEN TRUE WHEN 'A' THEN TRUE ELSE FALSE END)
);

-- Pre-committed branches of three-phase commit, with the members of their transaction.
CREATE TABLE IF NOT EXISTS assent_known (
    transaction_id CHAR(40) NOT NULL,
    participant VARCHAR(64) NOT NULL,
    members VARCHAR NOT NULL,
    CONSTRAINT assent_known_pk PRIMARY KEY (transaction_id, participant)
);

-- The participant ID, and the incarnations and retention horizons of the coordinator groups.
CREATE TABLE IF NOT EXISTS assent_meta (
    meta_key VARCHAR(64) NOT NULL,
    meta_value VARCHAR(64) NOT NULL,
    CONSTRAINT assent_meta_pk PRIMARY KEY (meta_key)
);
