// A server notices a closed connection only when its statement has ended, and keeps the transaction's locks until then.
// The request to stop needs a socket of its own, because the application's pool can be exhausted.
import { EventEmitter } from "node:events";
import { connect, type Socket } from "node:net";
import { detached } from "../support/context.js";
import { Deadline } from "../support/deadline.js";

const TIMEOUT = 2000;
/** The length and the code with which PostgreSQL's CancelRequest starts. */
const CANCEL_REQUEST = [16, 80877102];

interface PgClient {
    host: string;
    port: number;
    processID: number;
    secretKey: number;
    connection: { stream: Socket };
}

interface Mysql2Connection extends EventEmitter {
    config: object;
    threadId: number;
    stream: Socket;
    query(sql: string, callback: () => void): void;
    end(callback: () => void): void;
}

/** Stops the running statement of a connection that is about to be closed. It never throws. */
export async function stopStatement(connection: object, driver: "pg" | "mysql2"): Promise<void> {
    let socket: Socket | undefined;
    try {
        socket = detached(() =>
            driver === "pg" ? cancel(connection as PgClient) : kill(connection as Mysql2Connection),
        );
        const closed = new Promise((resolve) => socket?.on("error", resolve).on("close", resolve));
        await new Deadline(TIMEOUT).race(closed, () => new Error("The database did not respond in time"));
    } catch {
        // The limits that the server has received for the transaction remain.
    } finally {
        socket?.destroy();
    }
}

function cancel({ host, port, processID, secretKey, connection: { stream } }: PgClient): Socket {
    // Library internals: the cancellation key and the socket of a pg client.
    const request = Buffer.alloc(16);
    [...CANCEL_REQUEST, processID, secretKey].forEach((word, index) => request.writeInt32BE(word, 4 * index));
    const socket = host.startsWith("/")
        ? connect(`${host}/.s.PGSQL.${port}`)
        : connect(stream.remotePort ?? port, stream.remoteAddress ?? host);
    socket.write(request);
    return socket.resume();
}

function kill(connection: Mysql2Connection): Socket {
    // Library internals: the class hierarchy of a mysql2 connection.
    // The class of a pooled connection needs a pool, but its base class does not.
    let type: object = connection.constructor;
    while (Reflect.getPrototypeOf(type) !== EventEmitter) type = Reflect.getPrototypeOf(type)!;
    const other = new (type as new (options: object) => Mysql2Connection)({ config: connection.config });
    other.on("error", () => {}).query(`KILL ${connection.threadId}`, () => other.end(() => {}));
    return other.stream;
}
