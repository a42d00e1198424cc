import type { OutgoingHttpHeader } from "node:http";
import type { HeaderStore } from "./failure.js";

interface Target extends HeaderStore {
    statusCode: number;
}

/**
 * A response that waits until its branch is prepared.
 *
 * The framework considers it unsent, so a handler or a middleware can respond again and overwrite its status and
 * headers. The first error response is kept, or the first response if none is an error.
 */
export class HeldResponse<Body> {
    private kept: { body: Body; status: number; headers: ReturnType<Target["getHeaders"]> } | undefined;

    constructor(
        private readonly target: Target,
        private readonly setHeader: (name: string, value: OutgoingHttpHeader) => unknown,
    ) {}

    get body(): Body | undefined {
        return this.kept?.body;
    }

    /** Records a response with the target's current status and headers. */
    hold(body: Body): void {
        const status = this.target.statusCode;
        if (!this.kept || (this.kept.status < 400 && status >= 400))
            this.kept = { body, status, headers: this.target.getHeaders() };
        else this.restore(this.kept.status, this.kept.headers);
    }

    /** Reinstates the status of an error response, which decides that the branch rolls back. */
    keepErrorStatus(): void {
        if (this.kept && this.kept.status >= 400) this.target.statusCode = this.kept.status;
    }

    private restore(status: number, headers: ReturnType<Target["getHeaders"]>): void {
        this.target.statusCode = status;
        const current = this.target.getHeaders();
        for (const name of Object.keys({ ...current, ...headers })) {
            const original = headers[name];
            if (current[name] === original) continue;
            this.target.removeHeader(name);
            if (original !== undefined) this.setHeader(name, original);
        }
    }
}
