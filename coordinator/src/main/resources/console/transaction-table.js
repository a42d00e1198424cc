/** The table of transactions on the overview and the search page. */

import { formatAbortCause } from "./abort-cause.js";
import {
  formatAttention,
  formatLabels,
  renderActions,
  renderBadge,
  renderRecordLink,
  renderTable,
  shorten,
} from "./components.js";
import { h } from "./dom.js";
import { formatDuration, formatPreciseDuration, now, renderInstant } from "./time.js";

const MAX_PARTICIPANTS = 4;
const MAX_LABELS_LENGTH = 80;

/** @param showAttention whether to name the problem of each transaction that needs attention */
export function renderTransactionTable(transactions, showAttention) {
  const columns = [
    ["Transaction", renderName],
    ["State", transaction => renderState(transaction, showAttention)],
    ["Participants", formatParticipants],
    ["Started", ({ createdAt }) => (createdAt ? renderInstant(createdAt) : "unknown")],
    ["Duration", formatElapsed],
  ];
  return renderTable(columns, transactions, renderActions);
}

function renderName(transaction) {
  return [
    renderRecordLink("transactions", transaction.id, transaction.name ?? "Transaction"),
    h("div", { class: "secondary" }, shorten(formatLabels(transaction), MAX_LABELS_LENGTH)),
  ];
}

function renderState({ state, attention, reason }, showAttention) {
  return [
    renderBadge(state),
    reason && h("div", { class: "cause", title: reason.message }, formatAbortCause(reason)),
    showAttention && attention && h("div", {}, renderBadge(formatAttention(attention), "bad")),
  ];
}

/** Returns the branches, including those that are known only from their heuristic outcome and have no state. */
export function listBranches({ branches, heuristics }) {
  const unlisted = heuristics.filter(({ branch }) => !branches.some(({ participant }) => participant === branch));
  return [...branches, ...unlisted.map(({ branch }) => ({ participant: branch }))];
}

function formatParticipants(transaction) {
  const branches = listBranches(transaction);
  const names = branches.slice(0, MAX_PARTICIPANTS).map(({ participant }) => participant);
  const remaining = branches.length - names.length;
  return (names.join(", ") || "–") + (remaining > 0 ? ` and ${remaining} more` : "");
}

/** Formats the time from begin to completion, or until now if the transaction is still in progress. */
export function formatElapsed(transaction) {
  const { createdAt, decidedAt, completedAt } = transaction;
  if (!createdAt) {
    return "unknown";
  }
  if (isInProgress(transaction)) {
    return `${formatDuration(now() - Date.parse(createdAt))} so far`;
  }
  const end = completedAt ?? decidedAt;
  return end ? formatPreciseDuration(Math.max(0, Date.parse(end) - Date.parse(createdAt))) : "unknown";
}

export function isInProgress({ state }) {
  return state !== "COMMITTED" && state !== "ABORTED";
}
