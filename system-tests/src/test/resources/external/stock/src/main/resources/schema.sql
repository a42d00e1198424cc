create table if not exists item (name varchar(64) primary key, pieces int not null);
merge into item values ('tea', 10), ('cup', 10);
