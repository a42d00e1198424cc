create table if not exists item (
    name     varchar(64) primary key,
    quantity int not null
);

insert into item
select * from (
    select 'cup' as name, 10 as quantity
    union select 'tea', 10
    union select 'teapot', 0
) as samples
where not exists (select * from item);
