-- A participant's action journal in the first format, with pending changes of files and of a cache. Never edit it.
CREATE TABLE IF NOT EXISTS assent_branch (
    transaction_id CHAR(40) NOT NULL,
    participant VARCHAR(64) NOT NULL,
    fact CHAR(1) NOT NULL,
    CONSTRAINT assent_branch_pk PRIMARY KEY (transaction_id, participant),
    CONSTRAINT assent_branch_fact CHECK (CASE fact WHEN 'C' THEN TRUE WHEN 'A' THEN TRUE ELSE FALSE END)
);

CREATE TABLE IF NOT EXISTS assent_known (
    transaction_id CHAR(40) NOT NULL,
    participant VARCHAR(64) NOT NULL,
    members VARCHAR NOT NULL,
    CONSTRAINT assent_known_pk PRIMARY KEY (transaction_id, participant)
);

CREATE TABLE IF NOT EXISTS assent_meta (
    meta_key VARCHAR(64) NOT NULL,
    meta_value VARCHAR(64) NOT NULL,
    CONSTRAINT assent_meta_pk PRIMARY KEY (meta_key)
);

CREATE TABLE IF NOT EXISTS assent_action (
    transaction_id CHAR(40) NOT NULL,
    action_id CHAR(36) NOT NULL,
    handler_name VARCHAR(200) NOT NULL,
    argument_json VARCHAR NOT NULL,
    created_at BIGINT NOT NULL,
    next_attempt_at BIGINT NOT NULL,
    attempts INTEGER DEFAULT 0 NOT NULL,
    failed SMALLINT DEFAULT 0 NOT NULL,
    last_error VARCHAR(500),
    lock_key VARCHAR(64),
    CONSTRAINT assent_action_lock UNIQUE (lock_key),
    CONSTRAINT assent_action_pk PRIMARY KEY (transaction_id, action_id)
);

CREATE TABLE IF NOT EXISTS assent_action_result (
    transaction_id CHAR(40) NOT NULL,
    action_id CHAR(36) NOT NULL,
    result_json VARCHAR NOT NULL,
    CONSTRAINT assent_action_result_pk PRIMARY KEY (transaction_id, action_id)
);

INSERT INTO assent_meta VALUES ('participant', 'shop'), ('file-volume', 'volume');

INSERT INTO assent_action (transaction_id, action_id, handler_name, argument_json, created_at, next_attempt_at, lock_key)
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000001', 'assentFiles',
    '{"path":"written"}', 1, 1, 'ccc0e8da6b80e08e80d75a89afe11e8f2d5cd0f29a10f782104ca5f2648e8903');
INSERT INTO assent_action_result
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000001',
    '{"checksum":"11507a0e2f5e69d5dfa40a62a1bd7b6ee57e6bcd85c67c9b8431b36fff21c437"}');

INSERT INTO assent_action (transaction_id, action_id, handler_name, argument_json, created_at, next_attempt_at, lock_key)
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000002', 'assentFiles',
    '{"path":"applied"}', 1, 1, 'b4267ce93cbba4e415504feb895f662dcced5d7aa406f27e8447c8fd5f0d48c8');
INSERT INTO assent_action_result
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000002',
    '{"checksum":"11507a0e2f5e69d5dfa40a62a1bd7b6ee57e6bcd85c67c9b8431b36fff21c437"}');

INSERT INTO assent_action (transaction_id, action_id, handler_name, argument_json, created_at, next_attempt_at, lock_key)
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000003', 'assentFiles',
    '{"path":"deleted"}', 1, 1, '1185f37d33b0f89e331f101a51bb8e51165c7efda15950b86a3ebcbb363f898e');
INSERT INTO assent_action_result
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000003',
    '{"checksum":null}');

INSERT INTO assent_action (transaction_id, action_id, handler_name, argument_json, created_at, next_attempt_at, lock_key)
VALUES ('0008lg7hf3cnib4n000000800001ofl3467k0kgn', '00000000-0000-0000-0000-000000000004', 'assentFiles',
    '{"path":"aborted"}', 1, 1, 'a2d1c681df8f5f5a9483a24551ac1e27b535043cf09a8fbf733f8aa195874988');

INSERT INTO assent_action (transaction_id, action_id, handler_name, argument_json, created_at, next_attempt_at, lock_key)
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000005', 'assentCaches',
    '{"manager":"caches","cache":"items","key":"stored"}', 1, 1, NULL);
INSERT INTO assent_action_result
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000005',
    'null');
