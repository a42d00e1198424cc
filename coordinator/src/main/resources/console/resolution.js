/** The dialog in which an operator resolves a branch. */

import { renderAuditFields, renderMessage, renderPendingConfirmation, submitChange } from "./dialog.js";
import { h, patch } from "./dom.js";

/** The attention codes of transactions that may never finish without an operator. */
const RESOLVABLE_CODES = new Set(["HEURISTIC", "FORGOTTEN_BY_PARTICIPANT", "WAITS_FOR_ACK", "WAITS_FOR_ROLLBACK"]);

export function isResolvable(transaction) {
  return RESOLVABLE_CODES.has(transaction.attention?.code) && findUnresolvedBranches(transaction).length > 0;
}

export function findResolution({ resolutions }, participant) {
  return resolutions?.find(({ branch }) => branch === participant);
}

export function formatAuthors({ requestedBy, by }) {
  return requestedBy ? `${requestedBy} and ${by}` : by;
}

/** Returns the participants that have an unresolved heuristic outcome or have not acknowledged the outcome. */
function findUnresolvedBranches({ outcome, branches, heuristics }) {
  const heuristic = heuristics.filter(({ resolved }) => !resolved).map(({ branch }) => branch);
  const unacknowledged = branches
    .filter(({ state }) => outcome && state !== "COMMITTED" && state !== "ABORTED")
    .map(({ participant }) => participant);
  return [...new Set([...heuristic, ...unacknowledged])];
}

export function openResolutionDialog(dialog, transaction, branch) {
  dialog.replaceChildren(renderForm(transaction, branch));
  const form = dialog.querySelector("form");
  const update = () => {
    patch(form.querySelector("fieldset"), renderOutcomeOptions(transaction, form.elements.branch.value));
    patch(form.querySelector("#consequences"), renderConsequences(transaction, new FormData(form)));
  };
  form.addEventListener("input", update);
  form.addEventListener("submit", event => {
    event.preventDefault();
    void submit(dialog, transaction, form);
  });
  update();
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
    h("fieldset", {}),
    h("div", { id: "consequences", class: "notice warn", "aria-live": "polite" }),
    renderAuditFields("resolution", 1024),
    h(
      "div",
      { class: "buttons" },
      h("button", { class: "primary" }, "Resolve this branch"),
      h("button", { type: "button", "data-action": "close" }, "Cancel"),
    ),
  );
}

/** A branch of an aborted transaction can have committed only heuristically. */
function renderOutcomeOptions({ outcome, heuristics }, branch) {
  const mayHaveCommitted = outcome !== "ABORTED" || heuristics.some(report => report.branch === branch);
  return [
    h("legend", {}, "Current state of the participant's data"),
    mayHaveCommitted && renderOutcomeOption("COMMITTED", "it contains the changes of this transaction"),
    renderOutcomeOption("ABORTED", "it does not contain the changes"),
  ];
}

function renderOutcomeOption(value, description) {
  return h(
    "label",
    { class: "choice", "data-key": value },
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
      outcome === "ABORTED" &&
      h("p", {}, `Continue only if the database of ${branch} no longer lists the branch as prepared.`),
    !isHeuristic &&
      outcome === "COMMITTED" &&
      h(
        "p",
        {},
        `Continue only if ${branch} is permanently lost. If its branch is still prepared, that keeps its locks until` +
          " you decide it with “assent prepared-branches”.",
      ),
    selectedOutcome &&
      selectedOutcome !== outcome &&
      h("p", {}, `With ${selectedOutcome}, ${branch} remains inconsistent with the outcome of the transaction.`),
  ];
}

function submit(dialog, transaction, form) {
  const resolution = Object.fromEntries(new FormData(form));
  const { branch, outcome } = resolution;
  return submitChange(dialog, "resolution", `transactions/${transaction.id}/resolution`, resolution, response =>
    response.confirmBefore
      ? renderPendingConfirmation("The branch is not resolved yet.", `resolve ${branch} as ${outcome}`, response)
      : renderResult(resolution, response),
  );
}

function renderResult({ branch, outcome }, transaction) {
  const remaining = findUnresolvedBranches(transaction).filter(name => name !== branch);
  const isRecorded = findResolution(transaction, branch);
  return renderMessage(
    isRecorded ? "Resolved" : "No resolution is on record",
    isRecorded
      ? `${branch} is recorded as ${outcome}. The transaction is still ${transaction.outcome}.`
      : `${branch} had already ended as ${outcome}, or the leader's release records no resolutions.`,
    remaining.length > 0 ? `Unresolved branches: ${remaining.join(", ")}.` : "No unresolved branches remain.",
  );
}
