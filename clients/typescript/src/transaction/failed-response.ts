import type { ServerResponse } from "node:http";
import { BranchRejectedError } from "../api/errors.js";
import { missesBranch, problem, PROBLEM_JSON } from "../http/problems.js";
import { replace } from "../support/intercept.js";

/** For each response, the services whose latest attempt at a branch has failed. */
const failures = new WeakMap<ServerResponse, Set<object>>();

/** Keeps the application from reporting lost work as a success, after which the caller could commit the rest. */
export function forbidSuccess(service: object, response: ServerResponse): void {
    if (!response.headersSent && response.statusCode < 400) response.statusCode = 500;
    if (failures.get(response)?.add(service)) return;
    const failed = new Set([service]);
    failures.set(response, failed);
    // Library internals: writeHead here, and also write and end below.
    // A redirect also counts, because a caller that follows it can receive a success.
    replace(
        response,
        "writeHead",
        (writeHead) =>
            (status, ...rest) =>
                writeHead.call(response, failed.size > 0 && Number(status) < 400 ? 500 : status, ...rest),
    );
}

/** Undoes `forbidSuccess` when the application retries the branch in the same request. */
export function allowSuccess(service: object, response: ServerResponse): void {
    // The status that the previous attempt left does not describe this one.
    if (failures.get(response)?.delete(service) && response.statusCode === 500) response.statusCode = 200;
}

/** Tells the caller of a second call why it was rejected, whichever status and body the error handler chooses. */
export function explainSecondCall(response: ServerResponse, message: string): void {
    replace(response, "writeHead", (writeHead) => (...args) => {
        response.setHeader("Assent-Branch-Prepared", message);
        return writeHead.apply(response, args);
    });
}

/** Replaces the error handler's response to a call that has missed its branch, because the caller must act on that. */
export function forceProblem(response: ServerResponse, error: unknown): void {
    if (!(error instanceof BranchRejectedError && missesBranch(error.code)) || response.headersSent) return;
    replace(response, "writeHead", (writeHead) => () => {
        for (const name of ["content-length", "content-encoding"]) response.removeHeader(name);
        return writeHead.call(response.setHeader("content-type", PROBLEM_JSON), error.status);
    });
    replace(response, "write", () => () => true);
    replace(
        response,
        "end",
        (end) =>
            (...args) =>
                end.call(
                    response,
                    problem(error),
                    "utf8",
                    args.find((arg) => typeof arg === "function"),
                ),
    );
}

/**
 * Discards the second of two responses, for a handler that is still running when its failure is reported. It cannot
 * know that the error handler responds too, and an exception in its callback would end the process.
 */
export function discardSecondResponse(response: ServerResponse): void {
    // Library internals: these methods throw once the headers are sent.
    for (const name of ["setHeader", "setHeaders", "appendHeader", "removeHeader", "writeHead"])
        replace(
            response,
            name,
            (original) =>
                (...args) =>
                    response.headersSent ? response : original.apply(response, args),
        );
    // A write after the end emits an error.
    response.on("error", () => {});
}
