import assert from "node:assert/strict";
import { after, test } from "node:test";
import { useLocalTransactions } from "@assent/client/testing";
import { assent, pool, server } from "./wallet.mjs";

const local = useLocalTransactions(assent);
const balance = async () => (await pool.query("SELECT balance FROM account WHERE id = 'ann'")).rows[0].balance;
after(() => Promise.all([server.close(), pool.end()]));

test("credits an account", async () => {
  const before = await balance();
  await local.call((headers) =>
    fetch(`http://127.0.0.1:${server.address().port}/accounts/ann/credit`, {
      method: "POST",
      headers: { ...headers, "content-type": "application/json" },
      body: JSON.stringify({ amount: 5 }),
    }),
  );
  assert.equal(await balance(), before + 5);
});
