/** The sign-in dialog. */

import { request, setSecret } from "./api.js";
import { h } from "./dom.js";

/** Opens the dialog, which closes when the coordinator accepts the secret. */
export function openSignInDialog(dialog) {
  const errorMessage = h("p", { id: "dialog-error", role: "alert" });
  const input = h("input", { name: "secret", type: "password", required: true, autocomplete: "current-password" });
  const form = h(
    "form",
    {},
    h("h2", { id: "dialog-title" }, "Sign in"),
    h(
      "p",
      {},
      "Enter your client secret, a token from your identity provider, or the value of ",
      h("code", {}, "assent.security.secret"),
      ".",
    ),
    h("p", {}, "The secret is discarded when you close or reload this tab."),
    h("label", {}, "Secret", input),
    errorMessage,
    h(
      "div",
      { class: "buttons" },
      h("button", { class: "primary" }, "Sign in"),
      h("button", { type: "button", "data-action": "close" }, "Cancel"),
    ),
  );
  form.addEventListener("submit", async event => {
    event.preventDefault();
    setSecret(input.value.trim());
    try {
      await request("transactions?limit=1"); // Also verifies that the secret has a role that may use the console.
      dialog.close();
    } catch (error) {
      const isToken = input.value.split(".").length === 3; // The coordinator explains why it rejects a token.
      errorMessage.textContent =
        error.isUnauthenticated && !isToken ? "The coordinator rejected this secret." : error.message;
      input.select();
    }
  });
  dialog.replaceChildren(form);
  dialog.showModal();
}
