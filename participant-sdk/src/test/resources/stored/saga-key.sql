-- The key "trip-1" of the application "agency", for the saga "trip" with the fingerprint "ada". Never edit it.
INSERT INTO assent_saga_key (key_hash, operation_hash, saga_url, resumptions, running_at, check_at) VALUES (
    '3a06f5b0144827ac777315741ba9df6ac37639dc1731c3af78c9a74b1c253928',
    'cafce2a469e38c592f00097f7c55d1ec90e493430b91a0b7f1d2bc6f2522942b',
    'http://127.0.0.1:8080/lra-coordinator/0001297a205609fbc79901a2bf9f6660d2315c9128c0-0-5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a5a',
    0,
    1698511400000,
    1698511400000
);
