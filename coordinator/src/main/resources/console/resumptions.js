/** The sagas that services report as waiting to be resumed, or as blocked because they cannot be. */

import { requestFromLeaders } from "./api.js";
import { formatCount, renderBadge, renderProperties, renderRecordLink, renderTable } from "./components.js";
import { h } from "./dom.js";
import { formatDuration } from "./time.js";

const REMEDY =
  "Deploy a release that can read the call, or repeat the call. " +
  "To retry it or give up, see “Sagas that wait to be resumed” in the manual.";

const COLUMNS = [
  ["Saga", ({ id, name }) => renderRecordLink("sagas", id, name)],
  ["Service", renderService],
  ["Resumption", renderState],
  ["Last error", ({ lastError }) => lastError],
];

/** Returns the sagas of all reports, blocked ones first. A coordinator of an earlier release has none. */
export async function loadResumptions() {
  const { reports = [], failure, status } = await requestFromLeaders("resumptions");
  const sagas = reports
    .flatMap(({ participant, ageMillis, sagas }) => sagas.map(saga => ({ ...saga, participant, ageMillis })))
    .sort((a, b) => b.blocked - a.blocked);
  return {
    sagas,
    blocked: sagas.filter(({ blocked }) => blocked),
    truncated: reports.some(({ truncated }) => truncated),
    failure: status === 404 ? undefined : failure,
  };
}

/** Renders the section of the search page. */
export function renderResumptions({ sagas, blocked, truncated, failure }) {
  return [
    renderFailure(failure),
    sagas.length > 0 &&
      h(
        "section",
        { class: "card", "data-key": "resumptions" },
        h("h2", {}, "Sagas that wait to be resumed"),
        renderTable(COLUMNS, sagas),
        truncated && h("p", { class: "secondary" }, "Further sagas are not listed."),
        blocked.length > 0 && renderProperties([["If a saga cannot be resumed", REMEDY]]),
      ),
  ];
}

/** Renders the notice on the page of one saga, if a service reports it. */
export function renderResumption({ sagas, failure }, id) {
  const saga = sagas.find(candidate => candidate.id === id);
  return [
    renderFailure(failure),
    saga &&
      h(
        "section",
        { class: `card${saga.blocked ? " bad" : ""}`, "data-key": "resumption" },
        h("h2", {}, "Resumption ", renderState(saga)),
        renderProperties([
          ["Service", renderService(saga)],
          ["Last error", saga.lastError],
          ["What to do", saga.blocked && REMEDY],
        ]),
      ),
  ];
}

/** Renders the notice of the overview, if a saga is blocked. */
export function renderBlockedNotice({ blocked, failure }) {
  const services = new Set(blocked.map(({ participant }) => participant));
  return [
    renderFailure(failure),
    blocked.length > 0 &&
      h(
        "p",
        { class: "notice bad", "data-key": "blocked sagas" },
        h("a", { href: "#/sagas?attention=ANY" }, formatCount(blocked.length, "saga")),
        ` cannot be resumed at ${[...services].join(", ")}.`,
      ),
  ];
}

function renderFailure(failure) {
  const attributes = { class: "notice warn", "data-key": "resumptions gap" };
  return failure && h("p", attributes, "The sagas that wait to be resumed could not be loaded. ", failure);
}

function renderService({ participant, ageMillis }) {
  return [participant, h("div", { class: "secondary" }, `reported ${formatDuration(ageMillis)} ago`)];
}

function renderState({ blocked, dueInMillis, ageMillis }) {
  if (blocked) {
    return renderBadge("cannot be resumed", "bad");
  }
  const remaining = dueInMillis - ageMillis;
  const due = remaining >= 1_000 ? `in ${formatDuration(remaining)}` : "due now";
  return renderBadge(Number.isFinite(dueInMillis) ? `waits, next attempt ${due}` : "waits", "warn");
}
