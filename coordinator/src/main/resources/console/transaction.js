/** The page of one transaction: its state, timeline and branches. */

import { renderAbortReason } from "./abort-cause.js";
import { isAbortable } from "./abort.js";
import { request, requestOptional } from "./api.js";
import {
  formatAttention,
  formatLabels,
  renderAbortButton,
  renderBadge,
  renderCauseAndRemedy,
  renderMissingData,
  renderProperties,
  renderResolveButton,
} from "./components.js";
import { h } from "./dom.js";
import { findResolution, formatAuthors, isResolvable } from "./resolution.js";
import { renderInstant } from "./time.js";
import { renderTimeline } from "./timeline.js";
import { formatElapsed, isInProgress, listBranches } from "./transaction-table.js";

export async function load({ id }) {
  const path = `transactions/${encodeURIComponent(id)}`;
  let transaction;
  let isLocalRead = false;
  try {
    transaction = await request(path);
  } catch (error) {
    // The history is retained longer than the outcome.
    if (error.status === 410) {
      return { id, transactions: [], history: await request(`${path}/events`) };
    }
    // Without a leader, the coordinator can still read its local replica.
    if (error.status !== 503) {
      throw error;
    }
    transaction = await request(`${path}?consistency=local`);
    isLocalRead = true;
  }
  const history = await requestOptional(`${path}/events`);
  const result = await findSearchResult(transaction, history);
  const { pending } = result.transactions[0].attention ? await requestOptional(`${path}/resolution`) : {};
  return { ...result, gaps: [], isLocalRead, history, pending };
}

/**
 * Returns the transaction as a search result if possible. Only a search result includes the attention entry, and the
 * name and times of a finished transaction. There is no ID filter, so this searches by start time.
 */
async function findSearchResult(transaction, { events }) {
  const { id, createdAt, decidedAt } = transaction;
  const latestStart = Date.parse(createdAt ?? decidedAt ?? events?.[0]?.at);
  let result = {};
  // A transaction that the leader knows only from a heuristic outcome has no start time.
  if (transaction.heuristics.some(({ resolved }) => !resolved)) {
    result = await requestOptional("transactions?attention=HEURISTIC&limit=500");
    const match = result.transactions?.find(candidate => candidate.id === id);
    if (match) {
      return { ...result, transactions: [match] };
    }
  }
  if (latestStart) {
    const to = new Date(latestStart + 1).toISOString();
    for (const filter of createdAt ? [{ attention: "ANY" }] : [{ attention: "ANY" }, {}]) {
      result = await requestOptional(`transactions?${new URLSearchParams({ ...filter, to, limit: 100 })}`);
      const match = result.transactions?.find(candidate => candidate.id === id);
      if (match) {
        return { ...result, transactions: [match] };
      }
    }
  }
  return { ...result, transactions: [transaction] };
}

export function getTitle({ transactions: [transaction] }) {
  return transaction?.name ?? "Transaction";
}

export function render(data) {
  const [transaction] = data.transactions;
  if (!transaction) {
    return [
      h("h1", { tabindex: -1 }, getTitle(data)),
      h("p", { class: "id" }, data.id),
      h(
        "p",
        { class: "notice warn" },
        "The cluster no longer retains this outcome. These events are from the history.",
      ),
      renderTimeline(data.history, false),
    ];
  }
  const branches = listBranches(transaction);
  return [
    h("h1", { tabindex: -1 }, getTitle(data), " ", renderBadge(transaction.state)),
    h("p", { class: "id" }, transaction.id),
    data.isLocalRead &&
      h(
        "p",
        { class: "notice warn" },
        "The transaction's group has no leader. This data is from the coordinator's local replica and may be stale.",
      ),
    renderMissingData(data),
    transaction.attention && renderAttention(transaction),
    data.pending?.map(renderPendingResolution),
    renderInconsistentBranches(transaction),
    transaction.reason && renderAbortReason(transaction.reason),
    isAbortable(transaction) && h("p", { class: "buttons", "data-key": "buttons" }, renderAbortButton(transaction)),
    renderTimeline(data.history, isInProgress(transaction)),
    h("h2", {}, "Branches"),
    h(
      "div",
      { class: "tiles" },
      branches.length === 0 && h("p", {}, "No branches are known."),
      branches.map(branch => renderBranch(branch, transaction)),
    ),
    h("div", { class: "tiles" }, renderTimes(transaction), renderDetails(transaction)),
  ];
}

function renderAttention(transaction) {
  const { attention } = transaction;
  return h(
    "section",
    { class: "card bad", "data-key": "attention", "aria-label": formatAttention(attention) },
    h(
      "div",
      { class: "heading" },
      h("h2", {}, formatAttention(attention)),
      h("p", { class: "secondary" }, renderInstant(attention.since, "for"), " · ", h("code", {}, attention.code)),
    ),
    renderCauseAndRemedy(attention),
    isResolvable(transaction) && h("p", { class: "buttons" }, renderResolveButton(transaction, attention.branch)),
  );
}

function renderInconsistentBranches({ outcome, resolutions }) {
  return resolutions
    ?.filter(resolution => resolution.outcome !== outcome)
    .map(({ branch, outcome: state }) =>
      h(
        "p",
        { class: "notice bad", "data-key": `inconsistent ${branch}` },
        `The transaction is ${outcome}, but an operator has recorded the branch of ${branch} as ${state}.`,
      ),
    );
}

function renderPendingResolution({ branch, outcome, by, reason, confirmBefore }) {
  return h(
    "p",
    { class: "notice warn", "data-key": `pending ${branch} ${outcome}` },
    `${by} has asked to resolve ${branch} as ${outcome} (${reason}). Another operator must confirm that before `,
    h("time", { datetime: confirmBefore }, new Date(confirmBefore).toLocaleTimeString()),
    ".",
  );
}

function renderBranch({ participant, state, vote, endpoint, fallbackEndpoint, attempts, lastError }, transaction) {
  const heuristic = transaction.heuristics.find(({ branch }) => branch === participant);
  const resolution = findResolution(transaction, participant);
  return h(
    "section",
    { class: "card", "data-key": `branch ${participant}` },
    h("h3", {}, participant, " ", heuristic ? renderHeuristic(heuristic) : renderBadge(state)),
    renderProperties([
      ["Resolved as", resolution && `${resolution.outcome} by ${formatAuthors(resolution)}: ${resolution.reason}`],
      ["Vote", state && (vote ?? "none")],
      ["Last error", lastError],
      ["Messages", attempts],
      ["Endpoint", endpoint],
      ["Fallback endpoint", fallbackEndpoint],
    ]),
  );
}

function renderHeuristic({ kind, resolved }) {
  return resolved
    ? renderBadge(`Heuristic ${kind}, resolved by an operator`, "neutral")
    : renderBadge(`Heuristic ${kind}`, "bad");
}

function renderTimes(transaction) {
  const { outcome, createdAt, deadline, decidedAt, completedAt } = transaction;
  return h(
    "section",
    { class: "card" },
    h("h2", {}, "Times"),
    renderProperties([
      ["Started", createdAt && renderInstant(createdAt)],
      ["Deadline", !outcome && deadline && renderInstant(deadline)],
      ["Decided", decidedAt && renderInstant(decidedAt)],
      ["Completed", completedAt && renderInstant(completedAt)],
      ["Duration", formatElapsed(transaction)],
    ]),
  );
}

function renderDetails(transaction) {
  const { outcome, initiator, protocol, group, term } = transaction;
  return h(
    "section",
    { class: "card" },
    h("h2", {}, "Details"),
    renderProperties([
      ["Outcome", outcome ?? "undecided"],
      ["Initiator", initiator],
      ["Labels", transaction.labels ? formatLabels(transaction) : "unknown"],
      ["Protocol", protocol],
      ["Group", group],
      ["Term", term],
    ]),
  );
}
