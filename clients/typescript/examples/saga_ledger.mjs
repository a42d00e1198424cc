// A ledger that records one leg of a transfer in a saga, and passes the transfer on to the next service.
// It needs the table entry (transfer text, leg int, kind text), and the variables PORT, DATABASE_URL,
// ASSENT_COORDINATORS and ASSENT_PARTICIPANT.
import { Assent, SagaOutcomeUnknownError } from "@assent/client";
import { endpoints } from "@assent/client/express";
import { postgres } from "@assent/client/pg";
import express from "express";
import pg from "pg";
import { z } from "zod";

const { env } = process;
const assent = new Assent({
    coordinators: env.ASSENT_COORDINATORS,
    propagationHosts: env.ASSENT_PROPAGATION_HOSTS,
    secret: env.ASSENT_SECURITY_SECRET,
    participant: { id: env.ASSENT_PARTICIPANT, url: `http://127.0.0.1:${env.PORT}` },
    database: postgres(new pg.Pool({ connectionString: env.DATABASE_URL }).on("error", console.error)),
});

async function append({ transfer, leg }, kind) {
    await assent.db.query("INSERT INTO entry VALUES ($1, $2, $3)", [transfer, leg, kind]);
}

const record = assent.step("leg", {
    argumentSchema: z.object({ transfer: z.string(), leg: z.number() }),
    run: (body) => append(body, "do"),
    compensate: (body) => append(body, "undo"),
    key: ({ leg }) => leg,
});

const httpError = (status, message) => Object.assign(new Error(message), { status });

async function runLeg(body) {
    await record(body);
    const [service, ...next] = body.next;
    if (service) {
        const response = await assent.fetch(`${service}/legs`, {
            method: "POST",
            headers: { "content-type": "application/json" },
            body: JSON.stringify({ ...body, leg: body.leg + 1, next }),
        });
        if (!response.ok) throw httpError(502, "A later leg has failed.");
    } else if (body.fail) {
        throw httpError(422, "The transfer is declined.");
    }
}

const app = express().use(endpoints(assent), express.json());
app.get("/health", (_, response) => response.end());
app.post("/legs", async ({ body }, response) => {
    await runLeg(body);
    response.end();
});
app.post("/transfers", async ({ body }, response) => {
    try {
        await assent.saga({ name: "transfer", key: body.transfer, timeout: "20s" }, () => runLeg(body));
        response.end();
    } catch (error) {
        throw error instanceof SagaOutcomeUnknownError ? httpError(504, error.message) : error;
    }
});
app.listen(Number(env.PORT), "127.0.0.1");
