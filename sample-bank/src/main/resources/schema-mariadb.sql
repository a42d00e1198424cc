-- The tables of schema.sql, with a binary collation so that MariaDB compares IDs case-sensitively.
create table if not exists account (
    id varchar(64) primary key,
    opening_balance numeric(15, 2) not null,
    balance numeric(15, 2) not null,
    constraint balance_is_never_below_zero check (balance >= 0)
) engine = InnoDB character set ascii collate ascii_bin;

-- Append-only: one row for each debit or credit.
create table if not exists ledger (
    effect_id char(36) primary key,
    transaction_id varchar(40) not null,
    call_id varchar(64) not null,
    account varchar(64) not null references account (id),
    amount numeric(15, 2) not null
) engine = InnoDB character set ascii collate ascii_bin;
