create table if not exists shipment (
    order_id varchar(64) primary key,
    item varchar(64) not null
);
