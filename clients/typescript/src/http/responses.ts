import type { ServerResponse } from "node:http";

/**
 * Returns the response of a call as the application receives it. It lacks the headers that describe the call, which a
 * handler could otherwise pass on to its own caller.
 *
 * @param onBroken receives the error if the application fails to read the body
 */
export function forApplication(source: Response, onBroken: (error: unknown) => void): Response {
    const headers = new Headers(source.headers);
    for (const name of ["assent-branch", "assent-call-effects"]) headers.delete(name);
    let reader: ReadableStreamDefaultReader<Uint8Array> | undefined;
    // Until the body is locked, the runtime can free the connection of a response that nobody reads.
    const open = () => (reader ??= (source.body as ReadableStream<Uint8Array>).getReader());
    const pull = async (target: ReadableStreamDefaultController<Uint8Array>) => {
        const { done, value } = await open()
            .read()
            .catch((error: unknown) => {
                onBroken(error);
                throw error;
            });
        if (done) target.close();
        else target.enqueue(value);
    };
    const body =
        source.body && new ReadableStream({ pull, cancel: (reason) => open().cancel(reason) }, { highWaterMark: 0 });
    return withOrigin(new Response(body, { status: source.status, statusText: source.statusText, headers }), source);
}

/** Copies the properties that the constructor of a response cannot set. */
function withOrigin(copy: Response, source: Response): Response {
    const clone = copy.clone.bind(copy);
    // Library internals: a clone must hide the call's headers too.
    return Object.defineProperties(copy, {
        url: { value: source.url },
        type: { value: source.type },
        clone: { value: () => withOrigin(clone(), source) },
    });
}

/** Sets a header during `writeHead`, and returns that method's arguments without a value that would override it. */
export function overrideHeader(response: ServerResponse, args: unknown[], name: string, value: string): unknown[] {
    response.setHeader(name, value);
    const differs = (other: unknown) => String(other).toLowerCase() !== name.toLowerCase();
    return args.map((arg): unknown => {
        if (Array.isArray(arg)) return arg.filter((_, index) => differs(arg[index - (index % 2)]));
        if (typeof arg !== "object" || !arg) return arg;
        return Object.fromEntries(Object.entries(arg).filter(([key]) => differs(key)));
    });
}

/** Calls `listener` once a response has been sent or its client has gone. Returns the function that stops waiting. */
export function onClose(response: ServerResponse, listener: () => void): () => void {
    if (response.destroyed) listener();
    else response.once("close", listener);
    return () => void response.off("close", listener);
}

/** Reads a body, or returns nothing if it exceeds the limit. */
export async function readUpTo(body: ReadableStream, limit: number): Promise<Buffer | undefined> {
    const reader = (body as ReadableStream<Uint8Array>).getReader();
    const chunks = [];
    for (let size = 0; size <= limit;) {
        const { done, value } = await reader.read();
        if (done) return Buffer.concat(chunks);
        chunks.push(value);
        size += value.length;
    }
    reader.cancel().catch(() => {});
    return undefined;
}
