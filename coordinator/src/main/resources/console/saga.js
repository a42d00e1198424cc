/** The page of one saga: its state, steps and nested sagas. */

import { request } from "./api.js";
import { renderCauseAndRemedy, renderProperties } from "./components.js";
import { h } from "./dom.js";
import { loadResumptions, renderResumption } from "./resumptions.js";
import {
  formatCancelCause,
  formatSagaAttention,
  formatSagaName,
  formatStepName,
  renderInterventionButton,
  renderSagaState,
} from "./saga-components.js";
import { now, renderInstant } from "./time.js";

const ADVICE = {
  FAILED: {
    message: "A participant has reported that it cannot compensate or complete its step. The step is not retried.",
    remedy: "Remove the cause of its last error and retry the step, or correct its data and settle the step.",
  },
  STUCK: {
    message: "A callback has been due for longer than assent.lra.stuck-after. The coordinator keeps retrying it.",
    remedy: "Repair the participant. If it is permanently lost, correct its data and settle the step.",
  },
  HELD: {
    message: "The saga was active in a restored backup. It may have ended or gained steps after that backup.",
    remedy: "Check the participants' data. Then close or cancel the saga, or release it if it is still running.",
  },
};

const ENDED_BY = {
  CLIENT: "the application",
  TIMEOUT: "its time limit",
  OPERATOR: "an operator",
  PARENT: "its parent",
};

/** A service can report a saga that the coordinators have forgotten, which then has only its ID and its name. */
export async function load({ id }) {
  const [{ error, ...view }, resumptions] = await Promise.all([
    request(`sagas/${encodeURIComponent(id)}`).catch(error => ({ error })),
    loadResumptions(),
  ]);
  const reported = resumptions.sagas.find(saga => saga.id === id);
  if (error && !(reported && error.status === 404)) {
    throw error;
  }
  return error ? { saga: { id, name: reported.name }, forgotten: true, resumptions } : { ...view, resumptions };
}

export function getTitle({ saga }) {
  return formatSagaName(saga);
}

export function render(view) {
  const { saga, forgotten, resumptions } = view;
  return [
    h("h1", { tabindex: -1 }, getTitle(view), !forgotten && [" ", renderSagaState(saga.state)]),
    h("p", { class: "id" }, saga.id),
    renderResumption(resumptions, saga.id),
    forgotten ? h("p", {}, "The coordinators no longer have this saga.") : renderKnownSaga(view),
  ];
}

function renderKnownSaga(view) {
  const { saga, steps, nested } = view;
  return [
    saga.cancelCause && renderCancellation(saga),
    saga.attention && renderAttention(saga),
    saga.state === "ACTIVE" && renderButtons(saga),
    h("h2", {}, "Steps"),
    steps.length === 0 && h("p", {}, "No participant has joined."),
    steps.map(step => renderStep(step, nested)),
    nested.length > 0 && [
      h("h2", {}, "Nested sagas"),
      h("div", { class: "tiles", "data-key": "nested" }, nested.map(renderNested)),
    ],
    renderDetails(view),
  ];
}

function renderCancellation({ cancelCause, cancelReason }) {
  return h(
    "section",
    { class: "card", "data-key": "cancellation", "aria-label": "Cancellation" },
    renderProperties([
      ["Cancelled because of", formatCancelCause(cancelCause)],
      ["Reason", cancelReason],
    ]),
  );
}

function renderAttention({ attention }) {
  const title = formatSagaAttention(attention);
  return h(
    "section",
    { class: "card bad", "data-key": "attention", "aria-label": title },
    h("div", { class: "heading" }, h("h2", {}, title), h("p", { class: "secondary" }, h("code", {}, attention))),
    ADVICE[attention] && renderCauseAndRemedy(ADVICE[attention]),
  );
}

function renderButtons({ attention }) {
  return h(
    "p",
    { class: "buttons", "data-key": "buttons" },
    renderInterventionButton("cancel", "Cancel saga"),
    attention === "HELD" && [
      renderInterventionButton("close", "Close saga"),
      renderInterventionButton("release", "Release saga"),
    ],
  );
}

function renderStep(step, nestedSagas) {
  const { number, state, callback, attempts, lastError, nextAttemptAt, actions, settlement } = step;
  const nested = nestedSagas.find(candidate => candidate.number === step.nested);
  return h(
    "section",
    { class: `card${state.startsWith("FAILED") ? " bad" : ""}`, "data-key": `step ${number}` },
    h(
      "div",
      { class: "heading" },
      h("h3", {}, `${number}. ${formatStepName(step)} `, renderSagaState(state)),
      h("p", { class: "secondary" }, "Joined ", renderInstant(step.joinedAt)),
    ),
    renderProperties([
      ["Nested saga", nested && formatNestedName(nested)],
      ["Callback due", callback?.toLowerCase() ?? (state === "COMPENSATING" && "none until later steps have finished")],
      ["Attempts", attempts],
      ["Last error", lastError],
      ["Next retry", nextAttemptAt && renderNextRetry(nextAttemptAt)],
      ["Settled by", renderIntervention(settlement)],
      ["Link", h("span", { class: "id" }, step.url)],
      ["Row ID", step.rowId && h("span", { class: "id" }, step.rowId)],
    ]),
    actions.length > 0 &&
      h(
        "p",
        { class: "buttons" },
        actions.includes("RETRY") && renderInterventionButton("retry", "Retry", step),
        actions.includes("SETTLE") && renderInterventionButton("settle", "Settle", step),
      ),
  );
}

function renderNextRetry(instant) {
  return Date.parse(instant) - now() >= 1_000 ? renderInstant(instant) : "due now";
}

function formatNestedName({ number, name }) {
  return name ? `${number} (${name})` : `${number}`;
}

function renderNested(nested) {
  const { number, parent, state, createdAt, deadline, endedBy } = nested;
  return h(
    "section",
    { class: "card", "data-key": number },
    h("h3", {}, `Nested saga ${formatNestedName(nested)} `, renderSagaState(state)),
    renderProperties([
      ["Parent", parent === 0 ? "the top-level saga" : `nested saga ${parent}`],
      ["Started", renderInstant(createdAt)],
      ["Deadline", deadline && renderInstant(deadline)],
      ["Ended by", ENDED_BY[endedBy] ?? endedBy],
    ]),
  );
}

function renderDetails({ saga, intervention }) {
  const { phase, since, createdAt, deadline, decidedAt, endedBy, attention } = saga;
  return h(
    "section",
    { class: "card", "data-key": "details" },
    h("h2", {}, "Details"),
    renderProperties([
      ["Phase", [`${phase} `, renderInstant(since, "for")]],
      ["Started", renderInstant(createdAt)],
      ["Deadline", deadline && [renderInstant(deadline), attention === "HELD" && ", suspended while the saga is held"]],
      ["Decided", decidedAt && renderInstant(decidedAt)],
      ["Ended by", ENDED_BY[endedBy] ?? endedBy],
      [endedBy === "OPERATOR" ? "Operator" : "Released by", renderIntervention(intervention)],
    ]),
  );
}

function renderIntervention(intervention) {
  return intervention && [`${intervention.by}: ${intervention.reason} · `, renderInstant(intervention.at)];
}
