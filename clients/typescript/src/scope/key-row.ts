/** A row of `assent_key`. It is inserted inside the initiator's branch, so it exists only if that has committed. */
export interface KeyRow {
    /** The hash of the service's name and the idempotency key. */
    key: string;
    /** The hash of the transaction's name and the fingerprint. */
    operation: string;
    transaction: string;
    result: string | undefined;
}
