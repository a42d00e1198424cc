-- The keys "returned", "rejected" and "waiting" of the application "agency". Never edit them.
INSERT INTO assent_saga_key (key_hash, operation_hash, saga_url, resumptions, running_at, check_at,
    outcome_saga, executions, outcome, saga_name, argument_json, attempts, due_at) VALUES (
    'ac45da9998a04834f0ffad1a243988f4cd91931785ea74c5db89278c9edaff71',
    '30d8c4d4a115a845fab0f6f0fdbce6e94dd1cf545f39a3048f523bbfd520c9a8',
    'http://127.0.0.1:8080/lra-coordinator/0001297a205609fbc79901a2bf9f6660d2315c9128c1-0-5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a',
    0, 1799500000000, 1799500000000, '0001297a205609fbc79901a2bf9f6660d2315c9128c1', 1,
    CONCAT('Rf47f40d94398671218100b01a812fe3ce4ddfc092736f58499e9cba581a66b3d', CHR(10), '{"guest":"ada","nights":1}'),
    NULL, NULL, NULL, NULL
);
INSERT INTO assent_saga_key (key_hash, operation_hash, saga_url, resumptions, running_at, check_at,
    outcome_saga, executions, outcome, saga_name, argument_json, attempts, due_at) VALUES (
    '5039fde886921ed3d70b53c294880091f4fd82e931a9e92c21566437b63b5b07',
    '30d8c4d4a115a845fab0f6f0fdbce6e94dd1cf545f39a3048f523bbfd520c9a8',
    'http://127.0.0.1:8080/lra-coordinator/0001297a205609fbc79901a2bf9f6660d2315c9128c2-0-5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a',
    0, 1799500000000, 1799500000000, '0001297a205609fbc79901a2bf9f6660d2315c9128c2', 1,
    CONCAT('Xcom.example.FullException', CHR(10), 'No room'),
    NULL, NULL, NULL, NULL
);
INSERT INTO assent_saga_key (key_hash, operation_hash, saga_url, resumptions, running_at, check_at,
    outcome_saga, executions, outcome, saga_name, argument_json, attempts, due_at) VALUES (
    '117b7ee267cc5505f9515df41415c18169b96b21494ce47fdc8cb1a266d587e6',
    'c2919b3364ff7b4100d35137a0171ba131f99920ecbe7d871544f0c9a53a06bf',
    'http://127.0.0.1:8080/lra-coordinator/0001297a205609fbc79901a2bf9f6660d2315c9128c3-0-5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a',
    0, 0, 1799500000000, '0001297a205609fbc79901a2bf9f6660d2315c9128c3', 1,
    NULL,
    'tour', '&{"trip":"waiting","stay":{"guest":"bob","nights":1}}', 0, 1799500030000
);
