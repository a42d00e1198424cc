/** The actions page: the actions that participants have been unable to confirm or cancel. */

import { request } from "./api.js";
import { formatCount, renderBadge, renderProperties } from "./components.js";
import { h } from "./dom.js";
import { formatDuration } from "./time.js";

/** A running participant repeats its report several times within this period. */
const OUTDATED_AFTER_MILLIS = 60_000;

export async function load() {
  return request("actions");
}

export function getTitle() {
  return "Actions";
}

export function render({ reports }) {
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    reports.length === 0 && h("p", {}, "No participant reports an action that it could not confirm or cancel."),
    reports.map(renderReport),
  ];
}

function renderReport({ participant, ageMillis, total, failed, actions }) {
  return h(
    "section",
    { class: "action-report", "data-key": participant },
    h("h2", {}, participant),
    h(
      "p",
      { class: "secondary" },
      `${formatCount(total, "action")}, ${failed.toLocaleString("en")} failed permanently. `,
      `Reported ${formatDuration(ageMillis)} ago.`,
      total > actions.length && ` Showing the oldest ${actions.length}.`,
    ),
    ageMillis > OUTDATED_AFTER_MILLIS &&
      h("p", { class: "notice warn" }, "The participant has stopped reporting, so this list may be outdated."),
    actions.map(action => renderAction(action, ageMillis)),
  );
}

function renderAction({ transaction, id, handler, step, attempts, failed, ageMillis, lastError }, reportAgeMillis) {
  return h(
    "div",
    { class: "card", "data-key": `${transaction} ${id}` },
    h(
      "h3",
      {},
      `${handler}: ${step.toLowerCase()} `,
      failed ? renderBadge("failed permanently", "bad") : renderBadge("pending", "warn"),
    ),
    renderProperties([
      ["Transaction", h("a", { href: `#/transactions/${transaction}` }, `…${transaction.slice(-8)}`)],
      ["Action ID", id],
      ["Attempts", attempts],
      ["Age", formatDuration(ageMillis + reportAgeMillis)],
      ["Last error", lastError],
    ]),
  );
}
