-- A committed action whose argument is preceded by the values of the ActionContext beans.
INSERT INTO assent_action (transaction_id, action_id, handler_name, argument_json, created_at, next_attempt_at)
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000001', 'payment',
    '@{"tenant":"acme"}' || CHAR(10) || '{"cents":700}', 1, 1);
INSERT INTO assent_action_result
VALUES ('0008lg7hf3cnib4n000000800001mfl3467k0kgn', '00000000-0000-0000-0000-000000000001', 'null');
