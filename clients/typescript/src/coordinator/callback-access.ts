import { createPublicKey, type KeyObject, timingSafeEqual, verify } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { digest } from "../scope/saga-work.js";
import { Deadline } from "../support/deadline.js";
import { type Coordinators, refusal } from "./coordinators.js";

const SIGNATURE = /^([0-9a-f]{16})\.(\d{1,12})\.([\w-]{86})$/;
const MAX_SIGNATURES = 32;
const FETCH_INTERVAL = 1000;
/** The time for which a key stays valid after its coordinator has stopped listing it. */
const KEYS_LIFETIME = 300_000;
const TIMEOUT = 3000;

/** Authenticates the coordinators' callbacks, by the shared secret or by a signature for this service's ID and URL. */
export class CallbackAccess {
    private keys = new Map<string, KeyObject>();
    private fetching: Promise<void> | undefined;
    private expiry = new Deadline(0);
    private nextFetch = new Deadline(0);

    constructor(
        private readonly coordinators: Coordinators,
        private readonly participant: string,
        private readonly endpoint: string,
    ) {}

    /** Describes the credentials that a rejected request lacks. */
    get requirement(): string {
        return `A callback needs the service's secret, or a current Assent-Endpoint-Signature for ${this.participant} at its participant.url.`;
    }

    async permits(headers: IncomingHttpHeaders): Promise<boolean> {
        const secret = await this.coordinators.secret(new Deadline(TIMEOUT));
        const bytes = (text = "") => Buffer.from(digest(text));
        if (secret && timingSafeEqual(bytes(headers.authorization), bytes(`Bearer ${secret}`))) return true;
        for (const signature of String(headers["assent-endpoint-signature"]).split(" ", MAX_SIGNATURES))
            if (await this.isValid(signature)) return true;
        return false;
    }

    private async isValid(signature: string): Promise<boolean> {
        const [, id, until, value = ""] = SIGNATURE.exec(signature) ?? [];
        if (!id || Number(until) < Date.now() / 1000) return false;
        if (this.expiry.left === 0) this.keys.clear();
        // A coordinator generates a new key at each start.
        if (!this.keys.has(id) && this.nextFetch.left === 0) await (this.fetching ??= this.fetchKeys());
        const key = this.keys.get(id);
        const text = `assent-endpoint ${this.participant} ${this.endpoint} ${until}`;
        return key !== undefined && verify(null, Buffer.from(text), key, Buffer.from(value, "base64url"));
    }

    private async fetchKeys(): Promise<void> {
        try {
            const reply = await this.coordinators.json("/v1/keys", undefined, new Deadline(TIMEOUT));
            if (!reply.body.keys) throw refusal("list its keys", reply);
            const decode = (key: string) =>
                createPublicKey({ key: Buffer.from(key, "base64"), format: "der", type: "spki" });
            this.keys = new Map(reply.body.keys.map(({ id, publicKey }) => [id, decode(publicKey)]));
            this.expiry = new Deadline(KEYS_LIFETIME);
        } finally {
            this.fetching = undefined;
            this.nextFetch = new Deadline(FETCH_INTERVAL);
        }
    }
}
