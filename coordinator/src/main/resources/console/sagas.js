/** The saga search page. */

import { request } from "./api.js";
import { renderBadge, renderMissingData, renderRecordLink, renderTable } from "./components.js";
import { h } from "./dom.js";
import { loadResumptions, renderResumptions } from "./resumptions.js";
import { formatCancelCause, formatSagaAttention, formatSagaName, renderSagaState } from "./saga-components.js";
import {
  readFilters,
  renderAgeSelect,
  renderInput,
  renderPaging,
  renderSearchForm,
  renderSelect,
  withCursor,
} from "./search.js";
import { renderInstant } from "./time.js";

const PHASES = ["ACTIVE", "ENDING", "FAILED", "FINISHED"];
const ATTENTION_CODES = ["ANY", "FAILED", "STUCK", "HELD"];

/** One request examines a limited number of sagas, so a page can be empty although older sagas match. */
const MAX_REQUESTS = 10;

const COLUMNS = [
  ["Saga", saga => renderRecordLink("sagas", saga.id, formatSagaName(saga))],
  ["State", renderState],
  ["Phase", ({ phase, since }) => [`${phase} `, renderInstant(since, "for")]],
  ["Started", ({ createdAt }) => renderInstant(createdAt)],
  ["Steps", ({ stepCount }) => stepCount],
];

export async function load({ query }) {
  const [page, resumptions] = await Promise.all([search(query), loadResumptions()]);
  return { ...page, resumptions };
}

async function search(query) {
  let page = await request(`sagas?${query}`);
  for (let requests = 1; requests < MAX_REQUESTS && isSkippable(page); requests++) {
    page = await request(`sagas?${withCursor(query, page.next)}`);
  }
  return page;
}

function isSkippable({ sagas, next, missingGroups }) {
  return sagas.length === 0 && missingGroups.length === 0 && Boolean(next);
}

export function getTitle() {
  return "Sagas";
}

export function render({ sagas, next, missingGroups, resumptions }, cluster, { query }) {
  const missing = missingGroups.map(group => ({ node: `Group ${group}`, reason: "Its leader did not respond." }));
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    renderSearchForm(
      query,
      renderInput(query, "id", "ID", "saga ID or URL"),
      renderSelect(query, "attention", "Needs attention", ATTENTION_CODES),
      renderSelect(query, "phase", "Phase", PHASES),
      renderInput(query, "name", "Name", "trip"),
      renderInput(query, "key", "Key", "ORDER-1001"),
      renderAgeSelect(query, "In its phase for over"),
    ),
    renderMissingData({ missing }),
    sagas.length === 0
      ? h("p", {}, next ? "No sagas match so far, but older ones may." : "No open or recently finished sagas match.")
      : h("div", { class: "card", "data-key": "results" }, renderTable(COLUMNS, sagas)),
    renderPaging("sagas", query, next),
    renderResumptions(resumptions),
  ];
}

function renderState({ state, attention, cancelCause }) {
  return [
    renderSagaState(state),
    cancelCause && h("div", { class: "secondary" }, `because of ${formatCancelCause(cancelCause)}`),
    attention && h("div", {}, renderBadge(formatSagaAttention(attention), "bad")),
  ];
}

/**
 * Returns the URL of the search results, or that of the saga if the form contains an ID. Of a saga's own URL it keeps
 * only the ID, because the rest permits ending the saga and must not enter the browser's history.
 */
export function buildSearchUrl(form) {
  const query = readFilters(form);
  const text = query.get("id");
  return text ? `#/sagas/${encodeURIComponent(/[0-9a-f]{44,}/.exec(text)?.[0] ?? text)}` : `#/sagas?${query}`;
}
