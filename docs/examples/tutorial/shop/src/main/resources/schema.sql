create table if not exists purchase (
    id    bigint generated always as identity primary key,
    items varchar(1000) not null
);
