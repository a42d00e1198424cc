// Lets a test sign requests as a coordinator does. Importing this module puts a gateway before the coordinator, which
// adds the test's key to the list of keys. It also removes a service's secret, because the coordinator has none.
import { generateKeyPairSync, sign } from "node:crypto";
import { coordinator } from "./support.mjs";

const { publicKey, privateKey } = generateKeyPairSync("ed25519");
const key = { id: "0".repeat(16), publicKey: publicKey.export({ format: "der", type: "spki" }).toString("base64") };

/** The keys that the gateway adds. */
export const testKeys = [key];

const { fetch } = globalThis;
globalThis.fetch = async (input, init) => {
    if (typeof input !== "string" || !input.startsWith(`${coordinator}/`)) return fetch(input, init);
    const headers = new Headers(init?.headers);
    headers.delete("authorization");
    const response = await fetch(input, { ...init, headers });
    if (!input.endsWith("/v1/keys")) return response;
    const { keys } = (await response.json()) as { keys: object[] };
    return Response.json({ keys: [...keys, ...testKeys] });
};

/** Returns the header that authenticates a request to a participant's endpoint. */
export function signed(participant: string, endpoint: string): Record<string, string> {
    const until = 99_999_999_999;
    const signature = sign(null, Buffer.from(`assent-endpoint ${participant} ${endpoint} ${until}`), privateKey);
    return { "assent-endpoint-signature": `${key.id}.${until}.${signature.toString("base64url")}` };
}
