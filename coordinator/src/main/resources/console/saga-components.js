/** Components that the saga pages and their dialog share. */

import { renderBadge, renderOperatorButton } from "./components.js";
import { h } from "./dom.js";

/** The link of a step of Assent's SDK names the participant and the step. */
const SDK_LINK = /\/assent\/v1\/sagas\/([^/]+)\/([^/]+)\//;

const ATTENTION_TITLES = {
  FAILED: "A step has failed permanently",
  STUCK: "A participant has not finished",
  HELD: "Held after a restore",
};

const CANCEL_CAUSES = {
  EXCEPTION: "an exception",
  ERROR_RESPONSE: "an error response",
  HIDDEN_STEP: "a step whose result its caller has not seen",
  REQUESTED: "a request of the application",
  TIMEOUT: "its time limit",
  OPERATOR: "an operator",
};

/** Returns what has caused a cancellation. A code from a later version is its own description. */
export function formatCancelCause(code) {
  return CANCEL_CAUSES[code] ?? code;
}

/** Returns the title of a reason for attention. A code from a later version is its own title. */
export function formatSagaAttention(code) {
  return ATTENTION_TITLES[code] ?? code;
}

/** Renders the state of a saga or of a step. */
export function renderSagaState(state) {
  if (state.startsWith("FAILED")) {
    return renderBadge(state, "bad");
  }
  return renderBadge(state, state === "CLOSED" || state === "COMPLETED" ? "good" : "neutral");
}

export function formatSagaName({ name, key }) {
  return `${name || "Saga"}${key ? ` · ${key}` : ""}`;
}

/** Names a step by its participant and its name if it belongs to the SDK, and otherwise by its host and path. */
export function formatStepName({ url }) {
  const [, participant, step] = SDK_LINK.exec(url) ?? [];
  return step ? `${participant}: ${step}` : url.replace(/^https?:\/{2}/i, "");
}

/** Renders a button that opens the dialog for an intervention in the saga, or in one of its steps. */
export function renderInterventionButton(intervention, text, step) {
  return renderOperatorButton(
    {
      "data-action": "intervene",
      "data-intervention": intervention,
      "data-step": step?.number,
      "data-key": intervention,
    },
    `${text}…`,
    step && h("span", { class: "visually-hidden" }, ` step ${step.number}`),
  );
}
