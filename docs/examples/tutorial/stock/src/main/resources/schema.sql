create table if not exists item (
    name     varchar(64) primary key,
    quantity int not null
);

insert into item
select * from (values ('cup', 10), ('tea', 10), ('teapot', 0))
where not exists (select * from item);
