import { type BareItem, type Item, type List, parseList, serializeList, Token } from "structured-headers";
import { AssentError } from "../api/errors.js";
import type { AbortReason } from "../api/errors.js";
import { PARTICIPANT_ID } from "../api/options.js";

type Parameters = Map<string, BareItem>;

/** A branch in a request to a coordinator. */
export interface Member {
    participant: string;
    endpoint?: string;
    fallbackEndpoint?: string;
    token?: string;
    protocols?: string[];
    onePhase: boolean;
    calls: number;
    vote?: string;
}

/** Where the coordinators reach a branch. Only a held branch has a fallback and a token. */
export interface Address {
    endpoint: string;
    fallback?: string;
    token?: string;
}

/** Returns the addresses in an `Assent-Branches` header by participant ID. */
export function addressesIn(header: string): Map<unknown, Address> {
    return new Map(
        parseList(header).map(([id, values]) => [
            id,
            { endpoint: text(values, "endpoint") ?? "", token: text(values, "token") },
        ]),
    );
}

export const originOf = (url: string) => (URL.canParse(url) ? new URL(url).origin : undefined);

function text(parameters: Parameters, name: string): string | undefined {
    const value = parameters.get(name);
    return typeof value === "string" || value instanceof Token ? value.toString() : undefined;
}

const isBranch = ([id]: [unknown, Parameters]) => !(id instanceof Token && id.toString() === "end");

/** Returns whether an `Assent-Branch` header lists branches of another transaction. Earlier releases name none. */
export function isForeign(entries: List, transaction: string): boolean {
    return (
        entries.some(isBranch) &&
        entries.some(([, parameters]) => (text(parameters, "transaction") ?? transaction) !== transaction)
    );
}

/** Returns the report of an `Assent-Branch` header on the work of a failed optional call. */
export function optionalResultOf(entries: List): string | undefined {
    const last = entries.at(-1);
    return last && text(last[1], "optional");
}

/** The branches that a service knows, merged from `Assent-Branch` headers. */
export class Branches {
    private readonly known = new Map<string, Parameters>();

    /** Adds the entries of a header and returns their number. Throws if one is malformed or contradicts another. */
    merge(header: List): number {
        const entries = header.filter(isBranch);
        for (const [id, parameters] of entries) {
            const seen = parameters.get("seen") ?? 1;
            if (
                typeof id !== "string" ||
                !PARTICIPANT_ID.test(id) ||
                !text(parameters, "endpoint") ||
                !Number.isInteger(seen)
            ) {
                throw new AssentError("Assent-Branch has an entry without a valid participant ID, endpoint or count");
            }
            // These describe one response, so the caller of this service must not receive them.
            parameters.delete("transaction");
            parameters.delete("optional");
            this.add(id, parameters.set("seen", seen));
        }
        return entries.length;
    }

    /** Adds the branch of this service. */
    addOwn(id: string, address: Address, calls: number): void {
        if (this.known.has(id))
            throw new AssentError(`A called service also has the participant ID ${id}. Give each database its own.`);
        this.known.set(id, new Map(Object.entries({ ...address, calls })));
    }

    private add(id: string, next: Parameters): void {
        const earlier = this.known.get(id);
        if (!earlier || text(next, "vote") === "no") {
            this.known.set(id, next);
            return;
        }
        if (["endpoint", "token"].some((name) => text(earlier, name) !== text(next, name))) {
            throw new AssentError(
                `${id} reported two different branches, because it restarted or another instance responded`,
            );
        }
        const latest = Number(earlier.get("calls")) > Number(next.get("calls")) ? earlier : next;
        this.known.set(id, latest.set("seen", Number(earlier.get("seen")) + Number(next.get("seen"))));
    }

    /** Returns the reason of a branch that has rolled back, if there is one. */
    veto(): AbortReason | undefined {
        for (const [branch, parameters] of this.known) {
            if (text(parameters, "vote") !== "no") continue;
            return {
                code: parameters.get("deadlock") ? "DEADLOCK" : "VOTE_NO",
                branch,
                message: text(parameters, "reason"),
            };
        }
        return undefined;
    }

    members(): Member[] {
        return [...this.known].map(([participant, parameters]) => {
            const calls = Number(parameters.get("seen") ?? 1);
            const vote = calls === parameters.get("calls") ? text(parameters, "vote") : undefined;
            return {
                participant,
                calls,
                endpoint: text(parameters, "endpoint"),
                fallbackEndpoint: text(parameters, "fallback"),
                token: text(parameters, "token"),
                protocols: text(parameters, "protocols")?.split(" "),
                onePhase: parameters.get("one-phase") === true,
                vote: vote?.toUpperCase().replace("-", "_"),
            };
        });
    }

    /** Returns the value of `Assent-Branch`. */
    header(): string {
        return serializeList([...this.known]);
    }

    /** Returns the value of `Assent-Branches`, which lets a service route a call to the instance with its branch. */
    live(inherited: string): string {
        const live = [...this.known]
            .filter(([, parameters]) => parameters.has("token"))
            .map(([id, parameters]): Item => [
                id,
                new Map([...parameters].filter(([name]) => name === "token" || name === "endpoint")),
            ]);
        return serializeList([...parseList(inherited).filter(([id]) => !this.known.has(id as string)), ...live]);
    }
}

/** Returns the `Assent-Branch` header of a branch that cannot commit. */
export function vetoHeader(id: string, address: Address, reason: string, deadlock: boolean): string {
    const parameters = {
        ...address,
        calls: 1,
        vote: new Token("no"),
        reason: reason.replace(/[^ -~]/g, "?").slice(0, 400),
        ...(deadlock && { deadlock }),
    };
    return serializeList([[id, new Map(Object.entries(parameters))]]);
}
