/** The sign-in dialog. */

import { signIn } from "./api.js";
import { h } from "./dom.js";

/** The syntax of a bearer token. A browser refuses to send some of the other characters. */
const SYNTAX = /^[A-Za-z0-9._~+/-]+=*$/;

const INVALID_SYNTAX = "A secret or token has only letters, digits and the characters -._~+/=. Copy it again.";

/** Removes the additions of a chat, a document or a terminal, none of which can be part of a secret. */
function clean(pasted) {
  return pasted
    .replace(/[\p{Quotation_Mark}\p{Cf}`]/gu, "")
    .replace(/^\s*(Authorization:\s*)?Bearer\s/i, "")
    .replace(/\s/g, "");
}

/** Returns null if the coordinator has accepted the secret, and otherwise the reason. */
async function trySecret(secret) {
  if (!SYNTAX.test(secret)) {
    return INVALID_SYNTAX;
  }
  try {
    await signIn(secret);
    return null;
  } catch (error) {
    const isToken = secret.split(".").length === 3; // The coordinator explains why it rejects a token.
    return error.isUnauthenticated && !isToken ? "The coordinator rejected this secret." : error.message;
  }
}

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
    h("p", {}, "The secret is discarded when you sign out, or close or reload this tab."),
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
    const failure = await trySecret(clean(input.value));
    if (failure) {
      errorMessage.textContent = failure;
      input.select();
    } else if (form.isConnected) {
      dialog.close();
    }
  });
  dialog.replaceChildren(form);
  dialog.showModal();
}
