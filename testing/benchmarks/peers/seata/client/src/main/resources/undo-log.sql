-- The table in which Seata's AT mode stores the rows before and after a change. Seata's statements fix the names.
create sequence undo_log_id_seq;

create table undo_log (
    id bigint primary key,
    branch_id bigint not null,
    xid varchar(128) not null,
    context varchar(128) not null,
    rollback_info bytea not null,
    log_status int not null,
    log_created timestamp(0) not null,
    log_modified timestamp(0) not null,
    unique (xid, branch_id)
);
