/** The dialog in which an operator aborts an undecided transaction. */

import { renderAuditFields, renderMessage, submitChange } from "./dialog.js";
import { h } from "./dom.js";

export function isAbortable({ state }) {
  return state === "ACTIVE" || state === "PREPARING";
}

export function openAbortDialog(dialog, transaction) {
  dialog.replaceChildren(renderForm(transaction));
  const form = dialog.querySelector("form");
  form.addEventListener("submit", event => {
    event.preventDefault();
    const { by, reason } = Object.fromEntries(new FormData(form));
    const body = { operator: true, by, message: reason };
    void submitChange(dialog, "abort", `transactions/${transaction.id}/abort`, body, renderResult);
  });
  dialog.showModal();
}

function renderForm({ id, name }) {
  return h(
    "form",
    {},
    h("h2", { id: "dialog-title" }, "Abort a transaction"),
    h("p", {}, `${name ?? "Transaction"} `, h("span", { class: "id" }, id)),
    h(
      "p",
      { class: "notice warn" },
      "All branches roll back, and the initiator fails with your name and reason. If the transaction is decided" +
        " first, the abort is refused.",
    ),
    renderAuditFields("abort", 1024),
    h(
      "div",
      { class: "buttons" },
      h("button", { class: "primary" }, "Abort this transaction"),
      h("button", { type: "button", "data-action": "close" }, "Cancel"),
    ),
  );
}

function renderResult({ outcome }) {
  return outcome
    ? renderMessage(
        "Aborted",
        "The transaction has aborted, and its branches roll back.",
        "If a service is down, free the locks of its prepared branch with “assent prepared-branches”.",
      )
    : renderMessage("No outcome yet", "The decision is in progress, and the transaction may still commit.");
}
