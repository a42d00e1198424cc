create table account (balance int not null);
insert into account values (100);
