// The private members of Prisma and of its driver adapters that the adapter uses.

interface DriverTransaction {
    /** With `usePhantomQuery`, Prisma sends no COMMIT or ROLLBACK of its own, and only calls the methods. */
    options: { usePhantomQuery: boolean };
    queryRaw(query: object): Promise<unknown>;
    executeRaw(query: object): Promise<unknown>;
    commit(): Promise<void>;
}

/** The members of a Prisma client that this adapter needs. `_originalClient` is the client without extensions. */
export interface Internals {
    _engineConfig?: {
        adapter?: { adapterName: string; config?: { max?: number } };
        transactionOptions?: { isolationLevel?: string };
    };
    _originalClient?: { _request?: unknown; _executeRequest?: unknown; _engine?: object };
    $transaction(callback: (tx: never) => Promise<void>, options: object): Promise<void>;
}

/** Prisma's wrapper of the pool, which it creates when it connects. */
export interface DriverAdapter {
    startTransaction(): Promise<DriverTransaction>;
    underlyingDriver(): Record<"connect" | "getConnection", () => Promise<{ info: object; release(): unknown }>> & {
        on(event: "acquire", listener: (connection: MariaDbConnection) => void): void;
    };
}

/** A connection inside the pool of the driver `mariadb`. A borrower receives a wrapper that has the same `info`. */
export interface MariaDbConnection {
    info: object;
    forceEnd?(options: null, resolve: () => void, reject: () => void): void;
}
