// A server notices a closed connection only when its statement has ended, and keeps the transaction's locks until then.
// The request to stop needs a socket of its own, because the application's pool can be exhausted. After a failover or
// a restart, that socket reaches another server. PostgreSQL then rejects the secret key, but KILL names only a number.
import { EventEmitter, once } from "node:events";
import { connect, isIP, type Socket } from "node:net";
import { type ConnectionOptions, connect as connectTls, TLSSocket } from "node:tls";
import { detached } from "../support/context.js";
import { Deadline } from "../support/deadline.js";

const TIMEOUT = 2000;
/** The length and the code with which PostgreSQL's CancelRequest starts. */
const CANCEL_REQUEST = [16, 80877102];
const SSL_REQUEST = [8, 80877103];

/** Identifies one run of a MySQL or MariaDB server. The upper bits of UUID_SHORT() are its ID and its start time. */
export const SERVER_IDENTITY = "SELECT CONCAT_WS(' ', @@hostname, @@port, UUID_SHORT() >> 24)";

type Rows = unknown[][];

/** A second connection, which is being opened. */
interface Request {
    done: Promise<unknown>;
    close(): void;
}

interface PgClient {
    host: string;
    port: number;
    processID: number;
    secretKey: number;
    connection: { stream: Socket; ssl: ConnectionOptions | boolean; sslNegotiation?: string };
}

interface Mysql2Connection extends EventEmitter {
    config: object;
    threadId: number;
    stream: Socket;
    query(query: object, callback: (error: Error | null, rows: Rows) => void): void;
    end(callback: (error?: Error) => void): void;
}

/** A connection of the driver `mariadb`, without the wrapper that its pool lends. */
interface MariaDbConnection extends EventEmitter {
    opts: object;
    info: { threadId: number };
    socket?: Socket;
    connect(): Promise<unknown>;
    query(query: object, resolve: (rows: Rows) => void, reject: (error: Error) => void): void;
    end(options: null, resolve: (value?: unknown) => void, reject: (error: Error) => void): void;
    fatalError(error: Error, silent: boolean): void;
}

/** Cancels the running statement of a pg client that is about to be closed. It never throws. */
export function cancelStatement(client: object): Promise<void> {
    return send(() => cancel(client as PgClient));
}

/**
 * Kills the session of a connection that is about to be closed. It never throws.
 *
 * @param server the result of `SERVER_IDENTITY` on that connection
 */
export function killSession(connection: object, driver: "mysql2" | "mariadb", server: string): Promise<void> {
    return send(() =>
        driver === "mysql2"
            ? killWithMysql2(connection as Mysql2Connection, server)
            : killWithMariaDb(connection as MariaDbConnection, server),
    );
}

/**
 * Closes a busy connection, and rejects its waiting queries. The `destroy` of mysql2 would leave them waiting, and that
 * of mariadb would send KILL to any server.
 */
export function sever(connection: object, driver: "mysql2" | "mariadb"): void {
    const error = new Error("The connection was closed during a query");
    // Library internals: the socket of a mysql2 connection, and fatalError of a mariadb connection.
    if (driver === "mysql2") (connection as Mysql2Connection).stream.destroy(error);
    else (connection as Partial<MariaDbConnection>).fatalError?.(error, true);
}

async function send(start: () => Request): Promise<void> {
    let request: Request | undefined;
    try {
        request = detached(start);
        await new Deadline(TIMEOUT).race(request.done, () => new Error("The database did not respond in time"));
    } catch {
        // The limits that the server has received for the transaction remain.
    } finally {
        request?.close();
    }
}

function cancel({ host, port, processID, secretKey, connection }: PgClient): Request {
    // Library internals: the cancellation key, the socket and the TLS options of a pg client.
    const { stream } = connection;
    const socket = host.startsWith("/")
        ? connect(`${host}/.s.PGSQL.${port}`)
        : connect(stream.remotePort ?? port, stream.remoteAddress ?? host);
    const done = new Promise((resolve) => {
        socket.on("error", resolve).on("close", resolve);
        const ready = stream instanceof TLSSocket ? startTls(socket, host, connection) : Promise.resolve(socket);
        const request = packet(...CANCEL_REQUEST, processID, secretKey);
        ready.then((channel) => channel.resume().on("error", resolve).write(request), resolve);
    });
    return { done, close: () => socket.destroy() };
}

/** Encrypts a socket as pg has encrypted the connection, because the key lets anyone cancel its statements. */
async function startTls(
    socket: Socket,
    host: string,
    { ssl, sslNegotiation }: PgClient["connection"],
): Promise<Socket> {
    if (sslNegotiation !== "direct") {
        socket.write(packet(...SSL_REQUEST));
        if (String(await once(socket, "data")) !== "S") throw new Error("The server does not accept TLS");
    }
    // pg hides the private key from enumeration.
    const options = typeof ssl === "object" ? { ...ssl, key: ssl.key } : {};
    const name = isIP(host) ? {} : { servername: host };
    const secure = connectTls({ socket, host, ALPNProtocols: ["postgresql"], ...options, ...name });
    await once(secure, "secureConnect");
    return secure;
}

function packet(...words: number[]): Buffer {
    const bytes = Buffer.alloc(4 * words.length);
    words.forEach((word, index) => bytes.writeInt32BE(word, 4 * index));
    return bytes;
}

async function kill(query: (sql: string) => Promise<Rows>, threadId: number, server: string): Promise<void> {
    const [row] = await query(SERVER_IDENTITY);
    // The session may have ended in the meantime.
    if (String(row?.[0]) === server) await query(`KILL ${threadId}`).catch(() => {});
}

function killWithMysql2(connection: Mysql2Connection, server: string): Request {
    // Library internals: the class hierarchy of a mysql2 connection.
    // The class of a pooled connection needs a pool, but its base class does not.
    let type: object = connection.constructor;
    while (Reflect.getPrototypeOf(type) !== EventEmitter) type = Reflect.getPrototypeOf(type)!;
    const other = new (type as new (options: object) => Mysql2Connection)({ config: connection.config });
    other.on("error", () => {});
    const query = (sql: string) =>
        new Promise<Rows>((resolve, reject) =>
            other.query({ sql, rowsAsArray: true, nestTables: false }, (error, rows) =>
                error ? reject(error) : resolve(rows),
            ),
        );
    const done = kill(query, connection.threadId, server).then(() => new Promise((resolve) => other.end(resolve)));
    return { done, close: () => other.stream.destroy() };
}

function killWithMariaDb(connection: MariaDbConnection, server: string): Request {
    // Library internals: the class, the options and the methods of a mariadb connection.
    const other = new (connection.constructor as new (options: object) => MariaDbConnection)(connection.opts);
    other.on("error", () => {});
    const query = (sql: string) =>
        new Promise<Rows>((resolve, reject) =>
            other.query({ sql, opts: { rowsAsArray: true, nestTables: false, metaAsArray: false } }, resolve, reject),
        );
    const done = other
        .connect()
        .then(() => kill(query, connection.info.threadId, server))
        .then(() => new Promise((resolve, reject) => other.end(null, resolve, reject)));
    return { done, close: () => other.socket?.destroy() };
}
