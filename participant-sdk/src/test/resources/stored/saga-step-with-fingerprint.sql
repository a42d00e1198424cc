-- A saga step with the salted hash and the fingerprint of an argument that its compensation does not take. Never edit it.
INSERT INTO assent_saga_step (step_id, saga_id, step_name, argument_json, result_json, created_at) VALUES (
    'c3fd947bc2f1248332f0b3a930752453c88dd3e46b92b06c4c31314e5806da42',
    '0001297a205609fbc79901a2bf9f6660d2315c9128c0-0-5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a',
    'room',
    '#' || CHAR(10) || '@{"tenant":"north"}' || CHAR(10) || '&{"floor#":"3f2b8c1e-5d4a-4b6f-9e7d-0a1c2b3d4e5f.d132b85260e40a8a54d00012ae4b9b0b824f60a8d4391554e9ada6242f535e0a","floor##":["d132b85260e40a8a54d00012ae4b9b0b824f60a8d4391554e9ada6242f535e0a","1550894ff7df0463352dd504553acbe2b9c1185689749ab13ff503146a4ffb03"],"stay":{"guest":"ada","nights":1}}',
    '^{"status":201,"Location":"/stays/ada"}' || CHAR(10) || '"booking-ada"',
    1798511400000
);
