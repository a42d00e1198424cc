/** The parts of a dialog in which an operator makes an audited change. */

import { caller, request } from "./api.js";
import { h } from "./dom.js";

/** Prefills the name field of the next dialog. */
let lastOperatorName = "";

/**
 * Renders the fields for the operator's name and reason, and the place for an error.
 *
 * @param subject the noun for the change, such as "resolution"
 */
export function renderAuditFields(subject, maxReasonLength, required = true) {
  const name = renderField("input", { name: "by", required, maxlength: 64, value: lastOperatorName });
  return [
    caller === null
      ? h("label", {}, "Your name", name)
      : h("p", {}, `The audit log will record this ${subject} under your name, `, h("strong", {}, caller), "."),
    h(
      "label",
      {},
      `Reason (${required ? "" : "optional, "}recorded in the audit log)`,
      renderField("textarea", { name: "reason", required, maxlength: maxReasonLength, rows: 2 }),
    ),
    h("div", { id: "dialog-error", role: "alert" }),
  ];
}

/** The attribute "required" alone accepts a text of spaces. */
function renderField(tag, attributes) {
  const field = h(tag, attributes);
  field.addEventListener("input", () => {
    const isBlank = field.required && !/[^\s\p{Cf}]/u.test(field.value);
    field.setCustomValidity(isBlank ? "Enter a text for the audit log." : "");
  });
  return field;
}

/** Posts a change, and replaces the dialog's form with the rendered response. After a failure, the form remains. */
export async function submitChange(dialog, subject, path, body, renderResponse) {
  const form = dialog.querySelector("form");
  const button = form.querySelector("button.primary");
  lastOperatorName = body.by ?? lastOperatorName;
  button.disabled = true;
  try {
    const response = await request(path, body);
    // The operator may have dismissed the dialog and opened another.
    if (form.isConnected) {
      dialog.replaceChildren(renderResponse(response));
      dialog.querySelector("button").focus();
    }
  } catch (error) {
    const fieldErrors = error.problem?.errors ?? [];
    form.querySelector("#dialog-error").replaceChildren(
      h(
        "div",
        { class: "notice bad" },
        h("p", {}, `The ${subject} was not confirmed. ${error.message}`),
        fieldErrors.map(({ field, message }) => h("p", {}, `${field} ${message}`)),
      ),
    );
    button.disabled = false;
  }
}

/** Renders the content that follows a form: a title, paragraphs, and a button that closes the dialog. */
export function renderMessage(title, ...paragraphs) {
  return h(
    "div",
    {},
    h("h2", { id: "dialog-title" }, title),
    paragraphs.filter(Boolean).map(paragraph => h("p", {}, paragraph)),
    h("div", { class: "buttons" }, h("button", { type: "button", class: "primary", "data-action": "close" }, "Close")),
  );
}

/** Shown when the cluster requires two operators and the second has not confirmed yet. */
export function renderPendingConfirmation(status, task, { by, confirmBefore }) {
  return renderMessage("Another operator must confirm", [
    `${status} An operator other than ${by} must also ${task} before `,
    h("time", { datetime: confirmBefore }, new Date(confirmBefore).toLocaleTimeString()),
    ".",
  ]);
}
