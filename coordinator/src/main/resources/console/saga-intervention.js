/** The dialog in which an operator cancels, closes or releases a saga, or retries or settles one of its steps. */

import { renderAuditFields, renderMessage, renderPendingConfirmation, submitChange } from "./dialog.js";
import { h } from "./dom.js";
import { formatSagaName, formatStepName } from "./saga-components.js";

const MAX_REASON_LENGTH = 200;
const UNKNOWN_STEPS = "Steps that joined after the backup are not listed and receive no callback.";

/** By the last segment of the route: the title, the noun for the change, and the operator's warnings. */
const INTERVENTIONS = {
  cancel: {
    title: "Cancel this saga",
    subject: "cancellation",
    describe: ({ saga }) => [
      "Every step is compensated, latest first, and the application can no longer close the saga. This is final.",
      saga.attention === "HELD" && `Continue only if the saga did not close after the backup. ${UNKNOWN_STEPS}`,
    ],
  },
  close: {
    title: "Close this saga",
    subject: "closure",
    describe: () => [
      "Every step is completed and can no longer be compensated. This is final.",
      `Continue only if all steps succeeded and none was compensated after the backup. ${UNKNOWN_STEPS}`,
    ],
  },
  release: {
    title: "Release this saga",
    subject: "release",
    describe: () => [
      "The application can continue the saga. If its deadline has passed, it is cancelled at once.",
      `Continue only if the saga neither ended nor gained steps after the backup. ${UNKNOWN_STEPS}`,
    ],
  },
  retry: {
    title: "Retry this step",
    subject: "retry",
    describe: (view, { state }) => [
      "The coordinator calls the participant again now.",
      state === "FAILED_TO_COMPENSATE" && "Earlier steps may already have been compensated.",
    ],
  },
  settle: { title: "Settle this step", subject: "settlement", describe: describeSettlement },
};

function settledResult({ saga, nested }, step) {
  const { state } = nested.find(({ number }) => number === step.nested) ?? saga;
  return state.includes("CANCEL") ? "COMPENSATED" : "COMPLETED";
}

function describeSettlement(view, step) {
  const hasFailed = step.state.startsWith("FAILED");
  if (!hasFailed && (step.callback === "FORGET" || step.callback === "AFTER")) {
    return ["The step has finished. The coordinator stops trying to notify its participant."];
  }
  const result = settledResult(view, step);
  const work = result === "COMPENSATED" ? "undo" : "complete";
  return [
    `The step will be recorded as ${result}. Settling changes no data, so ${work} the step's work yourself first.`,
    !hasFailed &&
      "Continue only if the participant is permanently lost. It receives no further callbacks for this step.",
  ];
}

/** @param stepNumber the number of the step to retry or settle, as text */
export function openInterventionDialog(dialog, view, name, stepNumber) {
  const intervention = INTERVENTIONS[name];
  const step = view.steps.find(({ number }) => `${number}` === stepNumber);
  const form = renderForm(intervention, view, step, name !== "retry");
  form.addEventListener("submit", event => {
    event.preventDefault();
    const result = name === "settle" ? settledResult(view, step) : undefined;
    const body = { ...Object.fromEntries(new FormData(form)), step: step?.number, result };
    void submitChange(dialog, intervention.subject, `sagas/${view.saga.id}/${name}`, body, response =>
      response.confirmBefore
        ? renderPendingConfirmation("The step is not settled yet.", `settle step ${step.number}`, response)
        : renderResult(intervention, response, step),
    );
  });
  dialog.replaceChildren(form);
  dialog.showModal();
}

function renderForm({ title, subject, describe }, view, step, requiresReason) {
  const warnings = describe(view, step).filter(Boolean);
  return h(
    "form",
    {},
    h("h2", { id: "dialog-title" }, title),
    h("p", {}, `${formatSagaName(view.saga)} `, h("span", { class: "id" }, view.saga.id)),
    step && h("p", {}, `Step ${step.number}: `, h("strong", {}, formatStepName(step))),
    h(
      "div",
      { id: "consequences", class: "notice warn" },
      warnings.map(text => h("p", {}, text)),
    ),
    renderAuditFields(subject, MAX_REASON_LENGTH, requiresReason),
    h(
      "div",
      { class: "buttons" },
      h("button", { class: "primary" }, title),
      h("button", { type: "button", "data-action": "close" }, "Go back"),
    ),
  );
}

/** An accepted request does not imply that the callbacks have succeeded, so this reports the resulting states. */
function renderResult({ subject }, { saga, steps }, requestedStep) {
  const step = steps.find(({ number }) => number === requestedStep?.number);
  const isUnfinished = step && (step.callback || step.state.startsWith("FAILED"));
  return renderMessage(
    `The ${subject} was accepted`,
    step && `Step ${step.number} is ${step.state}. ${(isUnfinished && step.lastError) || ""}`,
    `The saga is ${saga.state}.`,
    saga.phase === "ENDING" && "Some callbacks have not succeeded yet. The coordinator keeps retrying them.",
    saga.phase === "FAILED" && "A step has failed permanently and needs an operator.",
  );
}
