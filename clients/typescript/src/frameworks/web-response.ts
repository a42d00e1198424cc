/** The headers of a fetched response that describe its transfer, or the branches of the service that sent it. */
const NOT_FORWARDED = /^(?:assent-.*|connection|keep-alive|transfer-encoding|content-encoding|content-length)$/;

/** Applies the status and headers of a Fetch API response that a handler has returned, and reads its body. */
export async function unpack(
    source: Response,
    target: {
        statusCode: number;
        status(code: number): unknown;
        header(name: string, value: string | string[]): unknown;
    },
): Promise<Buffer | undefined> {
    const body = source.body && !source.bodyUsed ? Buffer.from(await source.arrayBuffer()) : undefined;
    const fetched = source.type !== "default";
    // An error status that the handler has set still rolls the branch back.
    if (target.statusCode < 400) target.status(source.status);
    for (const name of new Set(source.headers.keys())) {
        if (fetched && NOT_FORWARDED.test(name)) continue;
        target.header(name, name === "set-cookie" ? source.headers.getSetCookie() : (source.headers.get(name) ?? ""));
    }
    return body;
}
