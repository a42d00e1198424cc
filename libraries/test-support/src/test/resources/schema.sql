create table sale (item varchar(64) primary key);
