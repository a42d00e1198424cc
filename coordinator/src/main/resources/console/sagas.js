/** The saga search page. */

import { catchInvalidFilter, request } from "./api.js";
import { renderBadge, renderMissingData, renderRecordLink, renderTable } from "./components.js";
import { h } from "./dom.js";
import { loadResumptions, renderResumptions } from "./resumptions.js";
import { formatCancelCause, formatSagaAttention, formatSagaName, renderSagaState } from "./saga-components.js";
import {
  buildUrl,
  renderAgeSelect,
  renderInput,
  renderPaging,
  renderRejection,
  renderSearchForm,
  renderSelect,
  withCursor,
} from "./search.js";
import { renderInstant } from "./time.js";

const PHASES = ["ACTIVE", "ENDING", "FAILED", "FINISHED"];
const ATTENTION_CODES = ["ANY", "FAILED", "STUCK", "HELD"];

/** One request examines a limited number of sagas, so a page can be empty although older sagas match. */
const MAX_REQUESTS = 10;
const MAX_PAGE_SIZE = 500;

const COLUMNS = [
  ["Saga", saga => renderRecordLink("sagas", saga.id, formatSagaName(saga))],
  ["State", renderState],
  ["Phase", ({ phase, since }) => [`${phase} `, renderInstant(since, "for")]],
  ["Started", ({ createdAt }) => renderInstant(createdAt)],
  ["Steps", ({ stepCount }) => stepCount],
];

export async function load({ query }) {
  const [page, resumptions] = await Promise.all([catchInvalidFilter(search(query)), loadResumptions()]);
  return { ...page, resumptions };
}

async function search(query) {
  let page = await requestPage(query);
  for (let requests = 1; requests < MAX_REQUESTS && isSkippable(page); requests++) {
    page = await requestPage(withCursor(query, page.next));
  }
  return page;
}

/** The API has no filter for a part of an ID, so the console applies that one. */
async function requestPage(query) {
  const part = query.get("id");
  if (part === null) {
    return request(`sagas?${query}`);
  }
  const filters = new URLSearchParams(query);
  filters.delete("id");
  filters.set("limit", MAX_PAGE_SIZE);
  const page = await request(`sagas?${filters}`);
  return { ...page, sagas: page.sagas.filter(({ id }) => id.includes(part)) };
}

function isSkippable({ sagas, next, missingGroups }) {
  return sagas.length === 0 && missingGroups.length === 0 && Boolean(next);
}

export function getTitle() {
  return "Sagas";
}

export function render(data, cluster, { query }) {
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    renderSearchForm(
      query,
      renderInput(query, "id", "ID", "the ID, its end, or the URL"),
      renderSelect(query, "attention", "Needs attention", ATTENTION_CODES),
      renderSelect(query, "phase", "Phase", PHASES),
      renderInput(query, "name", "Name", "trip"),
      renderInput(query, "key", "Key", "ORDER-1001"),
      renderAgeSelect(query, "In its phase for over"),
    ),
    data.rejection ? renderRejection(data.rejection) : renderResults(data, query),
    renderResumptions(data.resumptions),
  ];
}

function renderResults({ sagas, next, missingGroups }, query) {
  const missing = missingGroups.map(group => ({ node: `Group ${group}`, reason: "Its leader did not respond." }));
  return [
    renderMissingData({ missing }),
    sagas.length === 0
      ? h("p", {}, next ? "No sagas match so far, but older ones may." : "No open or recently finished sagas match.")
      : h("div", { class: "card", "data-key": "results" }, renderTable(COLUMNS, sagas)),
    renderPaging("sagas", query, next),
  ];
}

function renderState({ state, attention, cancelCause }) {
  return [
    renderSagaState(state),
    cancelCause && h("div", { class: "secondary" }, `because of ${formatCancelCause(cancelCause)}`),
    attention && h("div", {}, renderBadge(formatSagaAttention(attention), "bad")),
  ];
}

/** Keeps only the ID of a saga's URL, because the rest permits ending the saga and must not enter the history. */
export function buildSearchUrl(form) {
  return buildUrl("sagas", form, /[0-9a-f]{44,}/);
}
