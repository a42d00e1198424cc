-- A saga step with the ID of its request, its schema and a value of an ActionContext bean. Never edit it.
INSERT INTO assent_saga_step (step_id, saga_id, step_name, argument_json, result_json, created_at) VALUES (
    'c3fd947bc2f1248332f0b3a930752453c88dd3e46b92b06c4c31314e5806da42',
    '0001297a205609fbc79901a2bf9f6660d2315c9128c0-0-5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a',
    'room',
    '!3e25960a-79db-369b-a74c-d4ec67a72c62' || CHAR(10)
        || '#' || CHAR(10) || '@{"tenant":"north"}' || CHAR(10) || '{"guest":"ada","nights":1}',
    '"booking-ada"',
    1798511400000
);
