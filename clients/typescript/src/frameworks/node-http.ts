import type { IncomingMessage, ServerResponse } from "node:http";
import type { Assent } from "../assent.js";
import { Middleware } from "./middleware.js";
import { hookExpressRoutes, hookFastifyRoutes } from "./route-hooks.js";

/**
 * Returns the middleware that serves the coordinators' requests, and lets routes run steps in their caller's saga.
 * Pass it to `app.use` before your authentication and your routes.
 *
 * @example
 * app.use(endpoints(assent));
 */
export function endpoints(
    ...instances: Assent<unknown>[]
): (request: IncomingMessage, response: ServerResponse, next: () => void) => void {
    const middleware = new Middleware(instances);
    hookFastifyRoutes();
    return (request, response, next) => {
        hookExpressRoutes(request);
        void middleware.handle(request, response, next, ({ status, headers, text }) => {
            // A timeout middleware may have responded.
            if (!response.headersSent) response.writeHead(status, headers).end(text);
        });
    };
}

/** An alias of {@link endpoints}. */
export const sagas = endpoints;
