/** The waits page: the transactions that wait for each other, and the latest deadlocks. */

import { request } from "./api.js";
import { formatCount, renderProperties } from "./components.js";
import { h } from "./dom.js";
import { formatPreciseDuration, renderInstant } from "./time.js";

export async function load() {
  return request("waits");
}

export function getTitle() {
  return "Waits";
}

export function render({ waits, total, deadlocks }) {
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    h(
      "section",
      { class: "waits" },
      h("h2", {}, "Who waits for whom"),
      total === 0 ? h("p", {}, "No participant reports a waiting transaction.") : renderWaits("ul", waits, total),
    ),
    h(
      "section",
      { class: "deadlocks" },
      h("h2", {}, "Latest deadlocks"),
      deadlocks.length === 0 && h("p", {}, "The current leader of group 0 has detected no deadlock."),
      deadlocks.map(renderDeadlock),
    ),
  ];
}

function renderDeadlock({ at, victim, cycle, length }) {
  return h(
    "div",
    { class: "card", "data-key": `${at} ${victim}` },
    renderProperties([
      ["Detected", renderInstant(at)],
      ["Victim", renderLink(victim)],
    ]),
    renderWaits("ol", cycle, length),
  );
}

function renderWaits(tag, waits, total) {
  return [
    h(tag, {}, waits.map(renderWait)),
    total > waits.length && h("p", { class: "secondary" }, `Showing ${waits.length} of ${formatCount(total, "wait")}.`),
  ];
}

function renderWait({ transaction, participant, waitsFor, ageMillis, blockers, blockerCount }) {
  return h(
    "li",
    {},
    renderLink(transaction),
    ` waits at ${participant} for a ${waitsFor.toLowerCase()} of `,
    blockerCount === 0 ? "an unidentified session" : blockers.map((id, index) => [index > 0 && ", ", renderLink(id)]),
    blockerCount > blockers.length && ` and ${formatCount(blockerCount - blockers.length, "other")}`,
    h("span", { class: "secondary" }, ` (branch age ${formatPreciseDuration(ageMillis)})`),
  );
}

function renderLink(id) {
  return h("a", { href: `#/transactions/${id}`, "data-key": id }, `…${id.slice(-8)}`);
}
