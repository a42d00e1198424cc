import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { dirname } from "node:path";
import { describe, it } from "node:test";
import { Assent } from "@assent/client";
import { coordinator, ignore } from "./support.mjs";

/** Loads the package again, as a bundler or a second installed version does. */
function loadCopy(): typeof Assent {
    const require = createRequire(import.meta.url);
    const directory = dirname(require.resolve("@assent/client"));
    for (const path of Object.keys(require.cache)) if (path.startsWith(directory)) delete require.cache[path];
    return (require("@assent/client") as { Assent: typeof Assent }).Assent;
}

const assent = new Assent({ coordinators: coordinator });

for (const [name, Other] of [
    ["another instance", Assent],
    ["another copy of the package", loadCopy()],
] as const) {
    describe(`A transaction of ${name}`, () => {
        const other = new Other({ coordinators: coordinator });

        it("does not run inside a transaction, and aborts it", async (t) => {
            const work = t.mock.fn();
            await assert.rejects(
                assent.transaction(() => other.transaction(work).catch(ignore)),
                /nested transaction/,
            );
            assert.equal(work.mock.callCount(), 0);
        });

        it("commits inside outside() of either instance", async () => {
            for (const instance of [assent, other])
                assert.equal(await assent.transaction(() => instance.outside(() => other.transaction(() => 1))), 1);
        });
    });
}
