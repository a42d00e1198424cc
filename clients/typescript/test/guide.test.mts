import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import cluster from "node:cluster";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, it, type TestContext } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { Assent } from "@assent/client";
import { coordinator, eventually, POST, Site } from "./support.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const manifest = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
const temporary = mkdtempSync(join(tmpdir(), "assent-client-"));
const project = join(temporary, "packed");
const [shop, wallet] = [new Site("ALPHA"), new Site("BETA")];
const initiator = new Assent({ coordinators: coordinator });
const guide = readFileSync(join(root, "../../docs/developing/typescript.md"), "utf8")
    .replace(/\baccount\b/g, "ts_account")
    .replaceAll("http://127.0.0.1:8080", coordinator)
    .replace(/\{ id: "(wallet|shop)".*\}/g, (_, name) => JSON.stringify((name === "shop" ? shop : wallet).participant))
    .replace("listen(3000", "listen(0");
const [schema = "", walletCode = "", shopCode = "", fastifyCode = ""] = [
    ...guide.matchAll(/```(?:sql|js)\n(.*?)```/gs),
].map((match) => match[1]);

async function run(cwd: string, [command, ...args]: string[], env = {}): Promise<string> {
    return (
        await promisify(execFile)(command!, args, { cwd, env: { ...process.env, ...env }, timeout: 120_000 })
    ).stdout.trim();
}

async function install(directory: string, source: string): Promise<void> {
    mkdirSync(directory);
    writeFileSync(join(directory, "package.json"), "{}");
    await run(directory, ["npm", "install", "--prefer-offline", "--no-audit", source]);
    for (const name of ["@nestjs", "rxjs"])
        symlinkSync(join(root, "node_modules", name), join(directory, "node_modules", name));
    const entries = Object.keys(manifest.exports)
        .filter((path) => !path.endsWith(".json"))
        .map((path) => manifest.name + path.slice(1));
    const sameInBothFormats = `for (const entry of process.argv.slice(1)) import(entry).then((module) => {
    for (const [name, value] of Object.entries(require(entry))) assert.equal(module[name], value);
  })`;
    await run(directory, [process.execPath, "-e", sameInBothFormats, ...entries]);
}

async function startWorkers(t: TestContext, code: string, count: number, site = wallet) {
    const exec = join(project, "wallet.mjs");
    writeFileSync(exec, code);
    cluster.setupPrimary({ exec, execArgv: [] });
    const env = {
        PORT: "0",
        DATABASE_URL: site.url,
        ASSENT_COORDINATORS: coordinator,
        ASSENT_PARTICIPANT: site.participant.id,
        ASSENT_RESOLVER: site.participant.resolver,
    };
    const workers = Array.from({ length: count }, () => cluster.fork(env));
    const exits = workers.map((worker) => once(worker, "exit"));
    const kill = () => {
        workers.forEach((worker) => worker.process.kill("SIGKILL"));
        return Promise.all(exits);
    };
    t.after(kill);
    const addresses = await Promise.all(
        workers.map((worker) => Promise.race([once(worker, "listening"), once(worker, "message")])),
    );
    return { url: `http://127.0.0.1:${addresses[0]![0].port}`, kill };
}

const assertBalance = (site: Site, id: string, balance: number) =>
    eventually(async () =>
        assert.deepEqual(await site.query(`SELECT balance FROM ts_account WHERE id = '${id}'`), [{ balance }]),
    );

before(async () => {
    // Some versions of npm rebuild despite --ignore-scripts, which would rewrite files that other tests are loading.
    const copy = join(temporary, "source");
    cpSync(join(root, "dist"), join(copy, "dist"), { recursive: true });
    writeFileSync(join(copy, "package.json"), JSON.stringify({ ...manifest, scripts: {} }));
    await install(project, join(copy, await run(copy, ["npm", "pack"])));
    for (const name of ["express", "fastify", "pg"])
        symlinkSync(join(root, "node_modules", name), join(project, "node_modules", name));
    for (const site of [shop, wallet]) await site.query(`DROP TABLE IF EXISTS ts_account; ${schema}`);
});
after(async () => {
    rmSync(temporary, { recursive: true });
    await Promise.all([shop.close(), wallet.close()]);
});

it("installs from a Git URL", async () => {
    const identity = { GIT_AUTHOR_NAME: "Test", GIT_COMMITTER_NAME: "Test", EMAIL: "test@example.com" };
    await install(join(temporary, "cloned"), await run(temporary, [join(root, "export-git"), "client.git"], identity));
});

it("runs the guide's services with two workers on one port", { timeout: 120_000 }, async (t) => {
    for (const code of [walletCode, shopCode]) assert.ok(code.trim().split("\n").length < 20);
    const { url, kill } = await startWorkers(t, walletCode, 2);
    writeFileSync(join(project, "shop.mjs"), shopCode.replace("http://127.0.0.1:3000", url));
    await run(project, [process.execPath, "shop.mjs"], { DATABASE_URL: shop.url });
    await assertBalance(shop, "ann", 90);
    await assertBalance(wallet, "ann", 110);

    // Concurrent duplicates reach both workers. One applies, and it commits after both workers have died.
    await initiator.transaction(async (tx) => {
        const init = {
            ...POST,
            headers: { "content-type": "application/json" },
            body: '{"amount": 1}',
            optional: true,
        };
        const responses = await Promise.all([1, 2, 3].map(() => tx.fetch(`${url}/accounts/ann/credit`, init)));
        assert.deepEqual(responses.map(({ status }) => status).sort(), [200, 409, 409]);
        await kill();
    });
    await assertBalance(wallet, "ann", 111);
});

it("runs the guide's Fastify route", { timeout: 120_000 }, async (t) => {
    const setup = walletCode.slice(0, walletCode.indexOf("const app")).replace(/.*express.*/g, "");
    const { url } = await startWorkers(
        t,
        `${setup} import fastify from "fastify"; const app = fastify(); ${fastifyCode} app.listen({ port: 0, host: "127.0.0.1" });`,
        1,
    );
    await initiator.transaction((tx) => tx.fetch(`${url}/accounts/bob`, POST));
    await assertBalance(wallet, "bob", 0);
});

it("transfers once for each key between two example banks", { timeout: 120_000 }, async (t) => {
    const code = readFileSync(join(root, "examples/bank.mjs"), "utf8")
        .replace(/(?<=[A-Z] )(account|ledger)\b/g, "ts_bank_$1")
        .replace(
            'Number(env.PORT), "127.0.0.1"',
            '{ port: 0, host: "127.0.0.1", exclusive: true }, function () { process.send(this.address()); }',
        );
    const account = crypto.randomUUID();
    const send = (method: string, url: string, body: object, key = "") =>
        fetch(url, {
            method,
            headers: { "content-type": "application/json", "idempotency-key": key },
            body: JSON.stringify(body),
        });
    const from = { bank: (await startWorkers(t, code, 1, shop)).url, account };
    const to = { bank: (await startWorkers(t, code, 1, wallet)).url, account };
    for (const { bank } of [from, to]) await send("PUT", `${bank}/accounts/${account}`, { balance: 100 });
    for (const [amount, status] of [
        [10, 200],
        [10, 200],
        [500, 409],
    ]) {
        assert.equal(
            (await send("POST", `${from.bank}/transfers`, { from, to, amount }, account + amount)).status,
            status,
        );
    }
    for (const [{ bank }, balance] of [
        [from, 90],
        [to, 110],
    ] as const) {
        await eventually(async () =>
            assert.deepEqual(await (await fetch(`${bank}/accounts/${account}`)).json(), { id: account, balance }),
        );
    }
});
