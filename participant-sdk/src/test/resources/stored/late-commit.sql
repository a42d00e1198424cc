INSERT INTO assent_meta (meta_key, meta_value)
VALUES ('late-commit:0006mpbvvv4j81d50000008000000frbj7u2u1th', '0006mpbvvv4j81d50000008000000frbj7u2u1th');
