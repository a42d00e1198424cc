-- Runs at every startup. Prepared branches may hold locks on these tables until the bank has started, so no statement
-- here may wait for a lock on an existing table. On PostgreSQL, "create index if not exists" does.
create table if not exists account (
    id varchar(64) primary key,
    opening_balance numeric(15, 2) not null,
    balance numeric(15, 2) not null,
    constraint balance_is_never_below_zero check (balance >= 0)
);

-- Append-only: one row for each debit or credit.
create table if not exists ledger (
    effect_id uuid primary key,
    transaction_id varchar(40) not null,
    call_id varchar(64) not null,
    account varchar(64) not null references account (id),
    amount numeric(15, 2) not null
);
