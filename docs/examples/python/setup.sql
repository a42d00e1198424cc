alter system set max_prepared_transactions = 64;
create role demo login password 'demo';
create database wallet owner demo;
create database shop owner demo;

\connect postgresql://demo:demo@127.0.0.1/wallet
create table account (id text primary key, balance bigint not null check (balance >= 0));
insert into account values ('ann', 100);

\connect postgresql://demo:demo@127.0.0.1/shop
create table account (id text primary key, balance bigint not null check (balance >= 0));
insert into account values ('ann', 100);
