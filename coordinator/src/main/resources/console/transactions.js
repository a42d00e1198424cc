/** The transaction search page. */

import { request } from "./api.js";
import { renderMissingData } from "./components.js";
import { h } from "./dom.js";
import { renderTransactionTable } from "./transaction-table.js";

const STATES = ["ACTIVE", "PREPARING", "PRE_COMMITTING", "COMMITTING", "ABORTING", "COMMITTED", "ABORTED"];
const ATTENTION_CODES = [
  "ANY",
  "WAITS_FOR_VOTE",
  "WAITS_FOR_ACK",
  "NO_QUORUM",
  "WAITS_FOR_ACCEPTORS",
  "HEURISTIC",
  "FORGOTTEN_BY_PARTICIPANT",
  "EXPIRED",
  "SLOW",
];
const AGES = { PT30S: "30 seconds", PT5M: "5 minutes", PT1H: "1 hour", P1D: "1 day" };

export async function load({ query }) {
  return request(`transactions?${query}`);
}

export function getTitle() {
  return "Transactions";
}

export function render(data, cluster, { query }) {
  const { transactions, next } = data;
  const nextPage = new URLSearchParams(query);
  nextPage.set("cursor", next);
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    renderForm(query),
    renderMissingData(data),
    transactions.length === 0
      ? h("p", {}, "No open or recently finished transactions match.")
      : h("div", { class: "card", "data-key": "results" }, renderTransactionTable(transactions, true)),
    h(
      "p",
      { class: "buttons" },
      query.has("cursor") && h("a", { href: `#/transactions?${removeCursor(query)}` }, "Newest"),
      next && h("a", { href: `#/transactions?${nextPage}` }, "Older"),
    ),
  ];
}

function removeCursor(query) {
  const firstPage = new URLSearchParams(query);
  firstPage.delete("cursor");
  return firstPage;
}

/** The form is keyed by the query, so that input survives a refresh and is reset by a different search. */
function renderForm(query) {
  return h(
    "form",
    { class: "card search", role: "search", "data-action": "search", "data-key": `search ${removeCursor(query)}` },
    renderInput(query, "id", "ID", "full transaction ID"),
    renderSelect(query, "attention", "Needs attention", ATTENTION_CODES),
    renderSelect(query, "state", "State", STATES),
    renderInput(query, "participant", "Participant", "bank-b"),
    renderInput(query, "name", "Name", "transfer"),
    renderInput(query, "initiator", "Initiator", "shop"),
    renderInput(query, "label", "Label", "order:17"),
    renderSelect(query, "olderThan", "Older than", Object.keys(AGES), AGES),
    h("button", { class: "primary" }, "Search"),
  );
}

function renderInput(query, name, label, placeholder) {
  return h(
    "label",
    {},
    label,
    h("input", { name, value: query.get(name), placeholder, autocomplete: "off", spellcheck: "false" }),
  );
}

function renderSelect(query, name, label, values, valueLabels = {}) {
  const selected = query.get(name);
  const options = selected && !values.includes(selected) ? [selected, ...values] : values;
  return h(
    "label",
    {},
    label,
    h(
      "select",
      { name },
      h("option", { value: "" }, "No filter"),
      options.map(value => h("option", { value, selected: value === selected }, valueLabels[value] ?? value)),
    ),
  );
}

/** Returns the URL of the search results, or that of the transaction if the form contains an ID. */
export function buildSearchUrl(form) {
  const filters = [...new FormData(form)]
    .map(([name, value]) => [name, value.trim()])
    .filter(([, value]) => value !== "");
  const query = new URLSearchParams(filters);
  return query.has("id") ? `#/transactions/${encodeURIComponent(query.get("id"))}` : `#/transactions?${query}`;
}
