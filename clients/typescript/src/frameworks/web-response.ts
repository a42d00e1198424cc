/** The headers of a fetched response that describe its transfer, or the branches of the service that sent it. */
const NOT_FORWARDED = /^(?:assent-.*|connection|keep-alive|transfer-encoding|content-encoding|content-length)$/;

/** Unlike `instanceof`, this also works after Hono's server has replaced the global class. */
export function isResponse(value: unknown): value is Response {
    return Object.prototype.toString.call(value) === "[object Response]";
}

/** Applies the status and headers of a Fetch API response that a handler has returned, and reads its body. */
export async function unpack(
    source: Response,
    target: { statusCode: number },
    setHeader: (name: string, value: string | string[]) => unknown,
): Promise<Buffer | undefined> {
    const body = await bodyOf(source);
    // An error status that the handler has set still rolls the branch back.
    if (target.statusCode < 400) target.statusCode = source.status;
    const headers = headersOf(source);
    for (const name of new Set(headers.keys()))
        setHeader(name, name === "set-cookie" ? headers.getSetCookie() : (headers.get(name) ?? ""));
    return body;
}

/** Reads a Fetch API response that a handler has returned, and returns a copy to send. */
export async function buffer(source: Response): Promise<Response> {
    // The Response of Hono's server forgets changes to its headers when its body is read.
    const init = { status: source.status, headers: headersOf(source) };
    return new Response((await bodyOf(source)) ?? null, init);
}

async function bodyOf(source: Response): Promise<Buffer<ArrayBuffer> | undefined> {
    return source.body && !source.bodyUsed ? Buffer.from(await source.arrayBuffer()) : undefined;
}

function headersOf(source: Response): Headers {
    const fetched = source.type !== "default";
    return new Headers([...source.headers].filter(([name]) => !(fetched && NOT_FORWARDED.test(name))));
}
