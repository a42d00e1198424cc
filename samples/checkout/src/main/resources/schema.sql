create table if not exists customer (
    id varchar(64) primary key,
    cents bigint not null
);

create table if not exists sale (
    order_id varchar(64) primary key,
    customer varchar(64) not null,
    account_cents bigint not null
);
