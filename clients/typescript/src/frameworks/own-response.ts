/** A response to a coordinator, which the middleware sends in place of the application. */
export interface OwnResponse {
    status: number;
    headers: Record<string, string>;
    text: string;
}

const MAX_ERROR = 500;

export function ownResponse(status: number, type: string, text: string): OwnResponse {
    return { status, text, headers: { "content-type": type, ...(status === 401 && { "www-authenticate": "Bearer" }) } };
}

/** Adds `Assent-Callback`. Without it, the coordinator could mistake the 200 of another middleware for a success. */
export function callbackResponse(status: number, text: string): OwnResponse {
    const response = ownResponse(status, "text/plain; charset=utf-8", text.slice(0, MAX_ERROR));
    response.headers["assent-callback"] = status === 200 ? "done" : "failed";
    return response;
}
