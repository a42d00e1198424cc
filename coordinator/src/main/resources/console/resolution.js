/** The dialog in which an operator resolves a branch. */

import { caller, request } from "./api.js";
import { h, patch } from "./dom.js";

/** The attention codes of transactions that may never finish without an operator. */
const RESOLVABLE_CODES = new Set(["HEURISTIC", "FORGOTTEN_BY_PARTICIPANT", "WAITS_FOR_ACK"]);

/** Prefills the name field of the next resolution. */
let lastOperatorName = "";

export function isResolvable(transaction) {
  return RESOLVABLE_CODES.has(transaction.attention?.code) && findUnresolvedBranches(transaction).length > 0;
}

/** Returns the participants that have an unresolved heuristic outcome or have not acknowledged the commit. */
function findUnresolvedBranches({ outcome, branches, heuristics }) {
  const heuristic = heuristics.filter(({ resolved }) => !resolved).map(({ branch }) => branch);
  const unacknowledged = branches
    .filter(({ state }) => outcome === "COMMITTED" && (state === "PREPARED" || state === "PRE_COMMITTED"))
    .map(({ participant }) => participant);
  return [...new Set([...heuristic, ...unacknowledged])];
}

export function openResolutionDialog(dialog, transaction, branch) {
  dialog.replaceChildren(renderForm(transaction, branch));
  const form = dialog.querySelector("form");
  const showConsequences = () =>
    patch(dialog.querySelector("#consequences"), renderConsequences(transaction, new FormData(form)));
  form.addEventListener("input", showConsequences);
  form.addEventListener("submit", event => {
    event.preventDefault();
    void submit(dialog, transaction, form);
  });
  showConsequences();
  dialog.showModal();
}

function renderForm(transaction, branch) {
  const options = findUnresolvedBranches(transaction).map(name => h("option", { selected: name === branch }, name));
  return h(
    "form",
    {},
    h("h2", { id: "dialog-title" }, "Resolve a branch"),
    h("p", {}, `${transaction.name ?? "Transaction"} `, h("span", { class: "id" }, transaction.id)),
    h("label", {}, "Branch", h("select", { name: "branch", required: true }, options)),
    h(
      "fieldset",
      {},
      h("legend", {}, "Current state of the participant's data"),
      renderOutcomeOption("COMMITTED", "it contains the changes of this transaction"),
      renderOutcomeOption("ABORTED", "it does not contain the changes"),
    ),
    h("div", { id: "consequences", class: "notice warn", "aria-live": "polite" }),
    caller === null
      ? h("label", {}, "Your name", h("input", { name: "by", required: true, maxlength: 64, value: lastOperatorName }))
      : h("p", {}, "The audit log will record this resolution under your name, ", h("strong", {}, caller), "."),
    h(
      "label",
      {},
      "Reason (recorded in the audit log)",
      h("textarea", { name: "reason", required: true, maxlength: 1024, rows: 2 }),
    ),
    h("div", { id: "dialog-error", role: "alert" }),
    h(
      "div",
      { class: "buttons" },
      h("button", { class: "primary" }, "Resolve this branch"),
      h("button", { type: "button", "data-action": "close" }, "Cancel"),
    ),
  );
}

function renderOutcomeOption(value, description) {
  return h(
    "label",
    { class: "choice" },
    h("input", { type: "radio", name: "outcome", value, required: true }),
    h("span", {}, h("strong", {}, value), `: ${description}`),
  );
}

function renderConsequences({ outcome, heuristics }, formData) {
  const branch = formData.get("branch");
  const selectedOutcome = formData.get("outcome");
  const isHeuristic = heuristics.some(report => report.branch === branch);
  return [
    h(
      "p",
      {},
      `The transaction remains ${outcome}. Resolving changes no data, so correct the data of ${branch} first.`,
    ),
    !isHeuristic &&
      h(
        "p",
        {},
        `Continue only if ${branch} is permanently lost. If it returns, it commits its prepared changes a second` +
          " time, unless you have already ended the prepared branch in its database.",
      ),
    selectedOutcome &&
      selectedOutcome !== outcome &&
      h("p", {}, `With ${selectedOutcome}, ${branch} remains inconsistent with the outcome of the transaction.`),
  ];
}

async function submit(dialog, transaction, form) {
  const button = form.querySelector("button.primary");
  const resolution = Object.fromEntries(new FormData(form));
  lastOperatorName = resolution.by ?? lastOperatorName;
  button.disabled = true;
  try {
    const response = await request(`transactions/${transaction.id}/resolution`, resolution);
    const renderResponse = response.confirmBefore ? renderPendingConfirmation : renderResult;
    dialog.replaceChildren(renderResponse(resolution, response));
    dialog.querySelector("button").focus();
  } catch (error) {
    const fieldErrors = error.problem?.errors ?? [];
    dialog.querySelector("#dialog-error").replaceChildren(
      h(
        "div",
        { class: "notice bad" },
        h("p", {}, `The resolution was not confirmed. ${error.message}`),
        fieldErrors.map(({ field, message }) => h("p", {}, `${field} ${message}`)),
      ),
    );
    button.disabled = false;
  }
}

/** Shown when the cluster requires two operators and the second has not confirmed yet. */
function renderPendingConfirmation({ branch, outcome }, { by, confirmBefore }) {
  return h(
    "div",
    {},
    h("h2", { id: "dialog-title" }, "Another operator must confirm"),
    h(
      "p",
      {},
      `The branch is not resolved yet. An operator other than ${by} must also resolve ${branch} as ${outcome} before `,
      h("time", { datetime: confirmBefore }, new Date(confirmBefore).toLocaleTimeString()),
      ".",
    ),
    renderCloseButton(),
  );
}

function renderResult({ branch, outcome }, transaction) {
  const remaining = findUnresolvedBranches(transaction).filter(name => name !== branch);
  return h(
    "div",
    {},
    h("h2", { id: "dialog-title" }, "Resolved"),
    h("p", {}, `${branch} is recorded as ${outcome}. The transaction is still ${transaction.outcome}.`),
    h(
      "p",
      {},
      remaining.length > 0 ? `Unresolved branches: ${remaining.join(", ")}.` : "No unresolved branches remain.",
    ),
    renderCloseButton(),
  );
}

function renderCloseButton() {
  return h(
    "div",
    { class: "buttons" },
    h("button", { type: "button", class: "primary", "data-action": "close" }, "Close"),
  );
}
