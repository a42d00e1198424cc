/** Presents the cause of an abort, which names a service and its failure, as in "stock: 409". */

import { h } from "./dom.js";

/** A failure without a better name is the code of the abort reason. */
const CODES = new Map([
  ["INITIATOR", "The initiator or a called service requested the abort"],
  ["VOTE_NO", "A participant voted NO"],
  ["TIMEOUT", "No commit request before the deadline"],
  ["UNREACHABLE", "A participant was lost, or did not vote in time"],
  ["BRANCH_MISMATCH", "The commit request listed different branches"],
  ["COORDINATOR_LOST", "The leader failed before the decision"],
  ["PRESUMED", "No commit was recorded, and the cause is unknown"],
  ["OPERATOR", "An operator aborted the transaction"],
  ["DEADLOCK", "The transaction was the victim of a deadlock"],
]);

/** Explains a cause that ends with a code. */
export function describeAbortCause(cause) {
  return CODES.get(cause.split(": ").at(-1));
}

/** A node of an earlier version reports no cause. */
export function formatAbortCause({ cause, branch, code }) {
  return cause ?? (branch ? `${branch}: ${code}` : code);
}

/** Renders the reason of an aborted transaction. The title replaces the label at the start of the message. */
export function renderAbortReason(reason) {
  const cause = formatAbortCause(reason);
  const label = `[${cause}]`;
  const message = reason.message?.startsWith(label) ? reason.message.slice(label.length).trim() : reason.message;
  return h(
    "section",
    { class: "card bad", "data-key": "abort-reason", "aria-label": "Abort reason" },
    h("div", { class: "heading" }, h("h2", {}, cause), h("p", { class: "secondary" }, h("code", {}, reason.code))),
    h("p", {}, message || describeAbortCause(reason.code)),
  );
}
