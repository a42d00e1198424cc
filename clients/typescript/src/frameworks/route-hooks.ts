// Returns a request to its own context directly before its route's handler. NestJS uses one of these two frameworks.
// Koa and Hono have no such point, so their routes repeat the middleware `endpoints`.
import { channel } from "node:diagnostics_channel";
import type { IncomingMessage } from "node:http";
import { currentContext, storage } from "../support/context.js";
import type { Method } from "../support/intercept.js";
import { contextFor, isBound, runMiddleware } from "../support/request-context.js";

interface ExpressRoute {
    stack?: { handle: Method }[];
}

/** Express recognizes an error handler by its number of parameters. */
const ERROR_HANDLER_LENGTH = 4;

const fastifyHandlers = channel("tracing:fastify.request.handler:start");
const wrappedLayers = new WeakSet<object>();

/** Fastify runs each handler with the stores that are bound to its diagnostics channel. */
export function hookFastifyRoutes(): void {
    fastifyHandlers.bindStore(storage(), (message) => {
        const { raw } = (message as { request: { raw: IncomingMessage } }).request;
        return isBound(raw) ? contextFor(raw) : currentContext();
    });
}

/** Express assigns `request.route` before it calls the handlers of a route. */
export function hookExpressRoutes(request: IncomingMessage & { next?: unknown; route?: ExpressRoute }): void {
    if (!request.next) return;
    let route = wrapHandlers(request.route);
    // Library internals: request.route, and the handle of each of its layers.
    Object.defineProperty(request, "route", {
        configurable: true,
        enumerable: true,
        get: () => route,
        set: (matched?: ExpressRoute) => void (route = wrapHandlers(matched)),
    });
}

function wrapHandlers(route: ExpressRoute | undefined): ExpressRoute | undefined {
    for (const layer of route?.stack ?? []) {
        if (wrappedLayers.has(layer) || layer.handle.length >= ERROR_HANDLER_LENGTH) continue;
        wrappedLayers.add(layer);
        // A proxy keeps the handler's name and properties, which tracing and documentation tools read.
        const value = new Proxy(layer.handle, {
            apply: (handle, self, [request, response, next]: [IncomingMessage, unknown, Method]) =>
                runMiddleware(request, next, (bound) => handle.call(self, request, response, bound)),
        });
        // An assignment would run the setter of a library such as express-async-errors, which wraps the handler again.
        Object.defineProperty(layer, "handle", { value, configurable: true, enumerable: true, writable: true });
    }
    return route;
}
