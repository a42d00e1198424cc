-- The tables of an order with their rows, for a new database of any engine. Both services get all tables.
create table digit (d int primary key);
insert into digit values (0), (1), (2), (3), (4), (5), (6), (7), (8), (9);

create table item (id int primary key, name varchar(24) not null, price numeric(5, 2) not null, notes varchar(50) not null);
insert into item
select 1000 * a.d + 100 * b.d + 10 * c.d + e.d, repeat('n', 19), 9.99 + 10 * e.d, repeat('d', 38)
from digit a, digit b, digit c, digit e;

create table customer (
    id int primary key, name varchar(32) not null, address varchar(80) not null, credit varchar(2) not null,
    discount numeric(4, 4) not null
);
insert into customer select id, repeat('n', 24), repeat('a', 60), 'GC', 0.25 from item where id < 1000;

create table district (id int primary key, name varchar(10) not null, tax numeric(4, 4) not null, next_order int not null);
insert into district select id, repeat('n', 8), 0.1, 1 from customer;

create table sales_order (id bigint primary key, customer int not null, entered timestamp not null);

create table order_line (
    order_id bigint not null, item int not null, quantity int not null, amount numeric(6, 2) not null,
    label varchar(24) not null, primary key (order_id, item)
);

create table stock (
    item int primary key, quantity int not null, reserved bigint not null, order_count int not null,
    label0 varchar(24) not null, label1 varchar(24) not null, label2 varchar(24) not null, label3 varchar(24) not null,
    label4 varchar(24) not null, label5 varchar(24) not null, label6 varchar(24) not null, label7 varchar(24) not null,
    label8 varchar(24) not null, label9 varchar(24) not null, notes varchar(50) not null
);
insert into stock
select id, 50, 0, 0, repeat('0', 24), repeat('1', 24), repeat('2', 24), repeat('3', 24), repeat('4', 24),
    repeat('5', 24), repeat('6', 24), repeat('7', 24), repeat('8', 24), repeat('9', 24), notes
from item;
