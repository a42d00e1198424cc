import type { ServerResponse } from "node:http";
import { AssentError } from "../api/errors.js";
import { overrideHeader } from "../http/responses.js";
import { describeFailure, labelled } from "../scope/abort-cause.js";
import { vetoHeader } from "../scope/branches.js";
import type { Scope } from "../scope/scope.js";
import type { HeldBranch } from "../service/held-branch.js";
import { isDeadlock, type Service } from "../service/service.js";
import { replace } from "../support/intercept.js";
import { State } from "../support/state.js";

type ReportState =
    /** The branch is not prepared, so a response would be too early. */
    | "pending"
    /** The branch is prepared, or its holder has counted the call. */
    | "prepared"
    /** The branch failed before it was prepared. */
    | "failed"
    /** The request failed after its branch was prepared. */
    | "revoked";

const TRANSITIONS: Record<ReportState, ReportState[]> = {
    pending: ["prepared", "failed"],
    prepared: ["revoked"],
    failed: [],
    revoked: [],
};

const EARLY_RESPONSE =
    "The response started before the branch was prepared. Return the result instead of streaming or writing it.";

/**
 * Adds `Assent-Branch` at the moment when the response's status is written. A failure after the prepare, such as
 * one in a serializer, therefore still aborts the transaction, and so does a response that starts too early.
 */
export class BranchReport {
    /** Whether a status of 500 or above needs a NO vote, because the caller would not abort for the status alone. */
    vetoesServerError = false;
    /** The call's held branch, which every NO vote discards. */
    held: HeldBranch<unknown> | undefined;
    private readonly state = new State<ReportState>(TRANSITIONS, "pending");
    /** The reason for the state "failed" or "revoked". */
    private reason = "";

    constructor(
        private readonly service: Service<unknown>,
        private readonly scope: Scope,
        response: ServerResponse,
    ) {
        if (response.headersSent) {
            scope.misuse(EARLY_RESPONSE);
            // The caller may have received a success, so only an abort keeps it from committing without this work.
            if (response.statusCode < 400) scope.shared = true;
        }
        // Library internals: the status is final in writeHead, under every framework.
        replace(response, "writeHead", (writeHead) => (status, ...rest) => {
            if (this.onStatus(Number(status)) === "forbid success" && Number(status) < 400) status = 500;
            const header = this.header(Number(status));
            if (header) {
                response.appendHeader("Assent-Branch", `${header};transaction="${scope.id}"`);
                rest = overrideHeader(response, rest, "Cache-Control", "no-store");
            }
            return writeHead.call(response, status, ...rest);
        });
    }

    markPrepared(): void {
        this.state.moveTo("prepared");
    }

    /** Unless a rollback has undone everything, votes NO, and also requests abort in case the header is lost. */
    async fail(cause: unknown): Promise<void> {
        if (this.state.is("failed", "revoked")) return;
        this.state.moveTo(this.state.is("prepared") ? "revoked" : "failed");
        this.reason = describeFailure(this.scope.failure, cause);
        this.scope.end();
        if (!this.scope.shared) return;
        void this.held?.discard(this.reason);
        await this.service.abort(this.scope, cause, `${this.service.name ?? "A called service"}: `);
    }

    /** Fails the branch if the response is early, has an error status or follows a failure. */
    private onStatus(status: number): "keep status" | "forbid success" {
        // The status of such a response is left to `forbidSuccess`, because another attempt may have succeeded.
        if (this.state.is("failed")) return "keep status";
        const failure = this.state.is("pending") ? this.scope.misuse(EARLY_RESPONSE) : this.scope.failure;
        if (!failure && status < 400) return "keep status";
        void this.fail(failure ?? labelled(new AssentError(`The service responded with status ${status}.`), status));
        return "forbid success";
    }

    private header(status: number): string {
        const { branches, failure } = this.scope;
        if (this.state.is("prepared")) return branches.header();
        if (!this.scope.shared && !(this.vetoesServerError && status >= 500)) return "";
        void this.held?.discard(this.reason);
        // A service without a database votes in the name of a branch that it called.
        const [called] = branches.members();
        const { id, endpoint } = this.service.participant ?? { id: called?.participant, endpoint: called?.endpoint };
        return id && endpoint
            ? vetoHeader(id, this.held?.address ?? { endpoint }, this.reason, isDeadlock(failure))
            : "";
    }
}
