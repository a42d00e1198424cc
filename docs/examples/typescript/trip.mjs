import { Assent } from "@assent/client";

const assent = new Assent({ coordinators: "http://127.0.0.1:8080" });
await assent.saga({ name: "trip", timeout: "2m" }, async () => {
  for (const [item, amount] of Object.entries({ room: 30, flight: 500 })) {
    await assent.fetch("http://127.0.0.1:3001/charges", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ account: "ann", item, amount }),
    });
  }
});
