-- A compensation keeps the row and counts itself, so that an audit can see whether it ran exactly once.
create table if not exists booking (
    reference varchar(36) primary key,
    trip varchar(64) not null,
    cancellations integer default 0 not null
);
