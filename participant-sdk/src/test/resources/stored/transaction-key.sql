-- The key "order-1" of the application "shop", for the transaction "order" with the fingerprint "10". Never edit it.
INSERT INTO assent_key (key_hash, operation_hash, transaction_id, key_state, result_json) VALUES (
    'a121711bd985b332b3f0b6ccac5c8159357333407cb29fca5ab7857a11a44dc3',
    'ac1a816cc2077262606cc0488cf1ea6622440223c093de555231e75a1974004d',
    '0008lg7hf3cnib4n000000800001mfl3467k0kgn',
    'C',
    '{"item":"cup","price":10}'
);
