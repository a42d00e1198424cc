/** Components that several pages share. */

import { isAbortable } from "./abort.js";
import { h } from "./dom.js";
import { isResolvable } from "./resolution.js";
import { mayOperate } from "./user.js";

const MAX_NAME_LENGTH = 40;

/** Each tone has an icon, so that it does not depend on colour alone. */
const ICONS = { good: "✓", bad: "✕", warn: "!", neutral: "·" };

const TONES = {
  UP: "good",
  DOWN: "bad",
  SLOW: "warn",
  COMMITTED: "good",
  ABORTED: "bad",
  LEADER: "good",
  OPEN: "bad",
  HALF_OPEN: "warn",
  DRAINING: "warn",
  REMOVING: "warn",
};

const ATTENTION_TITLES = {
  WAITS_FOR_VOTE: "vote missing",
  WAITS_FOR_ACK: "commit not acknowledged",
  WAITS_FOR_ROLLBACK: "rollback not confirmed",
  NO_QUORUM: "no coordinator quorum",
  WAITS_FOR_ACCEPTORS: "no acceptor quorum",
  HEURISTIC: "heuristic outcome",
  FORGOTTEN_BY_PARTICIPANT: "no record of a committed transaction",
  EXPIRED: "no record of an undecided transaction",
  SLOW: "slow progress",
};

/** Renders a status with a colour and an icon. */
export function renderBadge(text, tone = TONES[text] ?? "neutral") {
  return h("span", { class: `badge ${tone}` }, h("span", { "aria-hidden": "true" }, ICONS[tone]), ` ${text}`);
}

export function formatCount(count, noun, plural = `${noun}s`) {
  return `${count.toLocaleString("en")} ${count === 1 ? noun : plural}`;
}

/** Returns the title of an attention entry. A code from a later version is its own title. */
export function formatAttention({ code, branch }) {
  const title = ATTENTION_TITLES[code] ?? code;
  return branch ? `${branch}: ${title}` : title[0].toUpperCase() + title.slice(1);
}

/** Renders [name, value] pairs as a description list, omitting those without a value. */
export function renderProperties(pairs) {
  return h(
    "dl",
    {},
    pairs
      .filter(([, value]) => value || value === 0)
      .map(([name, value]) => h("div", { "data-key": name }, h("dt", {}, name), h("dd", {}, value))),
  );
}

/**
 * Renders a table with one row for each record, which must have an ID.
 *
 * @param columns [title, renderCell] pairs
 * @param renderButtons renders a record's buttons in a last column; omit it if there are none
 */
export function renderTable(columns, records, renderButtons) {
  return h(
    "table",
    { class: "records" },
    h(
      "thead",
      {},
      h(
        "tr",
        {},
        columns.map(([title]) => h("th", { scope: "col" }, title)),
        renderButtons && h("th", { scope: "col" }, h("span", { class: "visually-hidden" }, "Actions")),
      ),
    ),
    h(
      "tbody",
      {},
      records.map(record =>
        h(
          "tr",
          { "data-key": record.id },
          columns.map(([title, renderCell]) => h("td", { "data-label": title }, h("div", {}, renderCell(record)))),
          renderButtons && h("td", {}, renderButtons(record)),
        ),
      ),
    ),
  );
}

/** Links to a transaction or saga. Shows only the end of the ID, because the IDs of one cluster share a prefix. */
export function renderRecordLink(page, id, name) {
  return h(
    "a",
    { href: `#/${page}/${id}` },
    h("span", { title: name }, shorten(name ?? "", MAX_NAME_LENGTH)),
    " ",
    h("span", { class: "id", title: id }, `…${id.slice(-8)}`),
  );
}

/** Omits the middle of a long text, because generated names often differ only at their end. */
export function shorten(text, maxLength) {
  const characters = [...text];
  const half = Math.floor(maxLength / 2);
  const shortened = [...characters.slice(0, half), "…", ...characters.slice(-half)];
  return characters.length <= maxLength ? text : shortened.join("");
}

/** Renders the cause and the remedy. Where the remedy names the resolution route, it names the button instead. */
export function renderCauseAndRemedy({ message, remedy }) {
  const button = mayOperate() ? "the “Resolve…” button" : "the console, both of which need the role OPERATOR";
  return renderProperties([
    ["Cause", message],
    ["What to do", remedy.replace(/POST \/v1\/transactions\/\w+\/resolution/, button)],
  ]);
}

/** Formats labels in the syntax of the search filter. */
export function formatLabels({ labels }) {
  return Object.entries(labels ?? {})
    .map(([name, value]) => `${name}:${value}`)
    .join(" ");
}

/** Renders a button that opens the dialog for a change, unless the user may not make changes. */
export function renderOperatorButton(attributes, ...children) {
  return mayOperate() && h("button", { type: "button", ...attributes }, children);
}

export function renderResolveButton({ id, name }, branch) {
  return renderOperatorButton(
    { "data-action": "resolve", "data-transaction": id, "data-branch": branch },
    "Resolve…",
    h("span", { class: "visually-hidden" }, ` ${branch ?? ""} in ${name ?? "transaction"} ${id.slice(-8)}`),
  );
}

export function renderAbortButton({ id, name }) {
  return renderOperatorButton(
    { "data-action": "abort", "data-transaction": id, "data-key": "abort" },
    "Abort…",
    h("span", { class: "visually-hidden" }, ` ${name ?? "transaction"} ${id.slice(-8)}`),
  );
}

/** Renders the button with which an operator can end a transaction that needs attention, if there is one. */
export function renderActions(transaction) {
  if (transaction.attention && isAbortable(transaction)) {
    return renderAbortButton(transaction);
  }
  return isResolvable(transaction) && renderResolveButton(transaction, transaction.attention.branch);
}

/** Renders a warning for a failed request, or for each node that did not contribute to a response. */
export function renderMissingData({ missing = [], gaps = [], failure }) {
  const render = (style, { node, reason }) =>
    h("p", { class: style, "data-key": `${node} ${reason}` }, `Data may be incomplete. ${node}: ${reason}`);
  return failure
    ? h("p", { class: "notice warn" }, "This data could not be loaded. ", failure)
    : [missing.map(node => render("notice warn", node)), gaps.map(node => render("secondary", node))];
}
