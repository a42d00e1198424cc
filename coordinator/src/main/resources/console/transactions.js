/** The transaction search page. */

import { catchInvalidFilter, request } from "./api.js";
import { renderMissingData } from "./components.js";
import { h } from "./dom.js";
import {
  buildUrl,
  renderAgeSelect,
  renderInput,
  renderPaging,
  renderRejection,
  renderSearchForm,
  renderSelect,
  renderTimeInput,
} from "./search.js";
import { renderTransactionTable } from "./transaction-table.js";

const STATES = ["ACTIVE", "PREPARING", "PRE_COMMITTING", "COMMITTING", "ABORTING", "COMMITTED", "ABORTED"];
const ATTENTION_CODES = [
  "ANY",
  "WAITS_FOR_VOTE",
  "WAITS_FOR_ACK",
  "WAITS_FOR_ROLLBACK",
  "NO_QUORUM",
  "WAITS_FOR_ACCEPTORS",
  "HEURISTIC",
  "FORGOTTEN_BY_PARTICIPANT",
  "EXPIRED",
  "SLOW",
];

export async function load({ query }) {
  return catchInvalidFilter(request(`transactions?${query}`));
}

export function getTitle() {
  return "Transactions";
}

export function render(data, cluster, { query }) {
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    renderForm(query),
    data.rejection ? renderRejection(data.rejection) : renderResults(data, query),
  ];
}

function renderResults(data, query) {
  const { transactions, next } = data;
  return [
    renderMissingData(data),
    transactions.length === 0
      ? h("p", {}, "No open or recently finished transactions match.")
      : h("div", { class: "card", "data-key": "results" }, renderTransactionTable(transactions, true)),
    renderPaging("transactions", query, next),
  ];
}

function renderForm(query) {
  return renderSearchForm(
    query,
    renderInput(query, "id", "ID", "the ID or its end"),
    renderSelect(query, "attention", "Needs attention", ATTENTION_CODES),
    renderSelect(query, "state", "State", STATES),
    renderInput(query, "participant", "Participant", "bank-b"),
    renderInput(query, "name", "Name", "transfer"),
    renderInput(query, "initiator", "Initiator", "shop"),
    renderInput(query, "label", "Label", "order:17, or only 17"),
    renderInput(query, "cause", "Abort cause", "stock: 409"),
    renderAgeSelect(query, "Older than"),
    renderTimeInput(query, "from", "Started from"),
    renderTimeInput(query, "to", "Started before"),
  );
}

export function buildSearchUrl(form) {
  return buildUrl("transactions", form, /\b[0-9a-v]{40}\b/);
}
