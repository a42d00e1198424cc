import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { signal, type Site } from "./support.mjs";

const FILE = new URL("../../../participant-sdk/src/test/resources/interleavings.txt", import.meta.url);
const DEADLOCK = /^error (40P01|40001 1213)$/;

type Step = [caller: string, command: string];

/** Runs SQL, and returns its rows or the number of changed rows. */
export type Execute = (sql: string) => Promise<unknown[][] | number>;

/** Runs the work of a caller in a transaction, and settles once the database has ended that. */
export type Transactional = (work: (execute: Execute) => Promise<void>, caller: string) => Promise<unknown>;

/** Returns the scripts of the concurrent parity suite by name. Their file describes the format. */
export function scriptsFor(site: Site): Map<string, Step[]> {
    const scripts = new Map<string, Step[]>();
    let steps: Step[] = [];
    for (const line of readFileSync(FILE, "utf8").split("\n")) {
        if (line.startsWith("== ")) {
            const [name = "", engine] = line.slice(3).split(" | ");
            steps = [];
            if (!engine || engine === (site.postgres ? "postgres" : "innodb")) scripts.set(name, steps);
        } else if (line && !line.startsWith("#")) {
            steps.push([line.slice(0, 1), line.slice(3)]);
        }
    }
    return scripts;
}

class Rollback extends Error {}

/** Keeps a transaction open, and runs commands in it. */
class Caller {
    /** The result of the latest command, unless it is still running. */
    result: string | undefined;
    reported = signal();
    ended = false;
    readonly done: Promise<void>;
    private readonly commands: string[] = [];
    private sent = signal();

    constructor(name: string, transactional: Transactional) {
        this.done = transactional((execute) => this.serve(execute), name)
            .then(() => "committed", describeError)
            .then((outcome) => {
                this.ended = true;
                this.report(outcome);
            });
    }

    send(command: string): void {
        this.result = undefined;
        this.reported = signal();
        this.commands.push(command);
        this.sent.resolve();
    }

    private async serve(execute: Execute): Promise<void> {
        let latestValue = "";
        this.report("begun");
        for (let command = await this.next(); command !== "commit"; command = await this.next()) {
            if (command === "rollback") throw new Rollback();
            const result = await execute(command.replace("?", latestValue));
            if (Array.isArray(result)) latestValue = String(result[0]?.[0] ?? "NULL");
            this.report(JSON.stringify(result));
        }
    }

    private async next(): Promise<string> {
        if (this.commands.length === 0) await (this.sent = signal()).promise;
        return this.commands.shift()!;
    }

    private report(result: string): void {
        this.result = result;
        this.reported.resolve();
    }
}

function describeError(error: unknown): string {
    if (error instanceof Rollback) return "rolled back";
    const { severity, code, sqlState, errno, cause, name } = error as Record<string, unknown>;
    if (severity) return `error ${code}`;
    if (sqlState) return `error ${sqlState} ${errno}`;
    return cause ? `${name} of ${describeError(cause)}` : String(error);
}

/** Runs a script one step at a time. Returns the results and waits in their order, followed by the final rows. */
export async function play(site: Site, script: Step[], transactional: Transactional): Promise<string[]> {
    // Deleted rows would remain in the indexes for a while, and affect the locks.
    await site.query("TRUNCATE TABLE parity_row");
    await site.query("INSERT INTO parity_row VALUES (1, 10, 100), (2, 20, 200)");
    const callers = new Map<string, Caller>();
    const pending = new Map<string, string>();
    const transcript: string[] = [];
    for (const steps = [...script]; steps.length > 0;) {
        const index = steps.findIndex(([name]) => !pending.has(name));
        const [name, scripted] = steps[index]!;
        const caller = callers.get(name);
        const command = caller ? scripted : "begin";
        if (command === scripted) steps.splice(index, 1);
        if (caller?.ended) continue;
        if (caller) caller.send(command);
        else callers.set(name, new Caller(name, transactional));
        pending.set(name, command);
        await resultsOrWaits(site, [...callers.values()]);

        // The victim of a deadlock is arbitrary, so only its error counts.
        const deadlocks = [...callers.values()].map(({ result }) => result ?? "").filter((text) => DEADLOCK.test(text));
        if (deadlocks.length > 0) {
            transcript.push(`${name}: ${command} -> deadlock ${deadlocks}`);
            break;
        }
        for (const [each, { result }] of callers) {
            if (result === undefined && each === name) transcript.push(`${name}: ${command} -> waits`);
            if (result === undefined || !pending.has(each)) continue;
            transcript.push(`${each}: ${pending.get(each)} -> ${result}`);
            pending.delete(each);
        }
    }
    for (const caller of callers.values()) caller.send("rollback");
    for (const caller of callers.values()) await caller.done;
    const rows = await site.query("SELECT id, val FROM parity_row ORDER BY id");
    return [...transcript, `rows ${JSON.stringify(rows.map(Object.values))}`];
}

/** Resolves once every statement has either ended or is reported by the database as waiting for a lock. */
async function resultsOrWaits(site: Site, callers: Caller[]): Promise<void> {
    const running = () => callers.filter(({ result }) => result === undefined);
    for (const deadline = Date.now() + 45_000; running().length > 0;) {
        await Promise.race([sleep(2), ...running().map(({ reported }) => reported.promise)]);
        const count = running().length;
        // If every open caller waits, the database has yet to notice their deadlock.
        const mayWait = count > 0 && count < callers.filter(({ ended }) => !ended).length;
        if (mayWait && (await lockWaits(site)) === count && running().length === count) return;
        assert.ok(Date.now() < deadline, "A step neither ends nor waits for a lock on parity_row");
    }
}

/** Both sources drop a wait before the holder's commit returns, unlike InnoDB's counters and cached tables. */
async function lockWaits(site: Site): Promise<number> {
    if (site.postgres) {
        const waits = "pg_locks JOIN pg_stat_activity USING (pid) WHERE NOT granted AND query LIKE '%parity_row%'";
        return (await site.query(`SELECT pid FROM ${waits}`)).length;
    }
    const [status] = await site.query("SHOW ENGINE INNODB STATUS");
    return String(status?.Status).match(/TRX HAS BEEN WAITING.*\n.*parity_row/g)?.length ?? 0;
}
