/** The overview page: cluster health, transactions that need attention, and recent activity. */

import { renderActivity } from "./activity.js";
import { request, requestOptional } from "./api.js";
import { formatAttention, formatCount, renderBadge, renderCauseAndRemedy, renderMissingData } from "./components.js";
import { h } from "./dom.js";
import { formatDuration, now, renderInstant } from "./time.js";
import { renderTransactionTable } from "./transaction-table.js";

const SEARCH_LIMIT = 500;
const ROWS_PER_CAUSE = 3;
const ACTIONS_TIMEOUT_MILLIS = 2_000;
const HEALTHY = "The cluster is healthy";

export async function load() {
  const [result, participants, activity, actions] = await Promise.all([
    search("ANY"),
    requestOptional("participants"),
    requestOptional("activity"),
    loadActions(),
  ]);
  const loadedIds = new Set(result.transactions.map(({ id }) => id));
  // Results are newest first. Many that wait for a failed participant must not hide the few that need an operator.
  for (const code of result.next ? ["HEURISTIC", "FORGOTTEN_BY_PARTICIPANT"] : []) {
    const { transactions } = await search(code);
    result.transactions.push(...transactions.filter(({ id }) => !loadedIds.has(id)));
  }
  return { ...result, participants, activity, actions };
}

/** The request waits for a leader of group 0, whose absence must not hold back the rest of the page. */
function loadActions() {
  const timedOut = { failure: "The request timed out." };
  const timeout = new Promise(resolve => setTimeout(() => resolve(timedOut), ACTIONS_TIMEOUT_MILLIS));
  return Promise.race([requestOptional("actions"), timeout]);
}

function search(attention) {
  return request(`transactions?attention=${attention}&limit=${SEARCH_LIMIT}`);
}

/** Groups transactions by cause, oldest first, because one failed participant can block thousands of them. */
function groupByCause({ transactions, next, participants }) {
  const causes = new Map();
  for (const transaction of [...transactions].sort((a, b) => getWaitStart(a) - getWaitStart(b))) {
    const { code, branch } = transaction.attention;
    const key = `${code} ${branch ?? ""}`;
    causes.set(key, [...(causes.get(key) ?? []), transaction]);
  }
  return [...causes]
    .map(([key, affected]) => {
      const { attention } = affected[0];
      return { key, affected, attention, since: findCauseStart(attention, next, participants) };
    })
    .sort((a, b) => toMillis(a.since) - toMillis(b.since));
}

function getWaitStart({ attention, createdAt }) {
  return toMillis(attention.since ?? createdAt);
}

function toMillis(instant) {
  return Date.parse(instant) || 0;
}

/** Returns when a cause began. If the search was truncated, the participant's status may name an older transaction. */
function findCauseStart({ branch, since }, truncated, { participants = [] }) {
  const oldest = truncated && participants.map(endpoint => endpoint.oldest).find(wait => wait?.branch === branch);
  return oldest?.since && toMillis(oldest.since) < toMillis(since) ? oldest.since : since;
}

/** @param staleSince the time at which the data was loaded if a later refresh has failed, otherwise 0 */
export function render(data, cluster, route, staleSince) {
  const causes = groupByCause(data);
  return [
    h(
      "div",
      { class: "status-row" },
      renderSummary(data, causes, cluster, staleSince),
      renderCoordinators(cluster),
      renderParticipants(data.participants),
    ),
    renderMissingData(data),
    renderActionsNotice(data.actions),
    causes.map(cause => renderCause(cause, data.next)),
    renderActivity(data.activity),
  ];
}

/** Returns a one-line summary, which is also the title of the browser tab. */
export function getTitle(data, cluster) {
  const count = data.transactions.length;
  if (count > 0) {
    return data.next
      ? `More than ${count} transactions need attention`
      : `${formatCount(count, "transaction")} ${count === 1 ? "needs" : "need"} attention`;
  }
  if (data.missing.length > 0 || cluster.failure || data.participants.failure || data.actions.failure) {
    return "No problems found, but the data may be incomplete";
  }
  const unhealthy = [
    ...cluster.nodes.filter(({ state }) => state !== "UP").map(({ id }) => id),
    ...cluster.groups.filter(({ leader }) => !leader).map(({ id }) => `group ${id}`),
    ...findUnhealthyEndpoints(data.participants).map(formatEndpoint),
    ...(data.actions.reports?.length > 0 ? ["the actions"] : []),
  ];
  return unhealthy.length > 0 ? `No transactions are stuck, but check ${unhealthy.join(", ")}` : HEALTHY;
}

function findUnhealthyEndpoints({ participants = [] }) {
  return participants.filter(({ state }) => state === "DOWN" || state === "SLOW");
}

function formatEndpoint({ participants, endpoint }) {
  return participants.join(", ") || endpoint;
}

function renderSummary(data, causes, cluster, staleSince) {
  const title = getTitle(data, cluster);
  const isHealthy = title === HEALTHY;
  const since = causes[0]?.since;
  if (staleSince !== 0) {
    return h(
      "div",
      { class: "summary warn" },
      h("h1", { tabindex: -1 }, "The current status is unknown"),
      h("p", {}, `${formatDuration(now() - staleSince)} ago: ${title}.`),
    );
  }
  return h(
    "div",
    { class: `summary ${isHealthy ? "good" : causes.length > 0 ? "bad" : "warn"}` },
    h("h1", { tabindex: -1 }, title),
    since && h("p", {}, `The longest wait is ${formatDuration(now() - Date.parse(since))}.`),
    isHealthy && h("p", {}, "No transactions need attention."),
  );
}

function renderActionsNotice({ reports = [], failure }) {
  const attributes = { class: "notice warn", "data-key": "actions" };
  if (failure) {
    return h("p", attributes, "The actions could not be loaded. ", failure);
  }
  const count = reports.reduce((sum, { total }) => sum + total, 0);
  return (
    count > 0 &&
    h(
      "p",
      attributes,
      h("a", { href: "#/actions" }, formatCount(count, "action")),
      ` could not be confirmed or cancelled at ${reports.map(({ participant }) => participant).join(", ")}.`,
    )
  );
}

function renderCause({ key, affected, attention, since }, truncated) {
  const { code, branch } = attention;
  const query = new URLSearchParams(branch ? { attention: code, participant: branch } : { attention: code });
  return h(
    "section",
    { class: "card bad", "data-key": key, "aria-label": formatAttention(attention) },
    h(
      "div",
      { class: "heading" },
      h("h2", {}, formatAttention(attention)),
      h(
        "p",
        { class: "secondary" },
        renderInstant(since, "for"),
        ` · ${truncated ? "at least " : ""}${formatCount(affected.length, "transaction")} · `,
        h("code", {}, code),
      ),
    ),
    renderCauseAndRemedy(attention),
    renderTransactionTable(affected.slice(0, ROWS_PER_CAUSE), false),
    affected.length > ROWS_PER_CAUSE &&
      h("p", {}, h("a", { href: `#/transactions?${query}` }, `Show all ${affected.length}`)),
  );
}

function renderCoordinators(cluster) {
  const { nodes = [], groups = [], failure } = cluster;
  return h(
    "section",
    { class: "card", "data-key": "coordinators" },
    h("h2", {}, h("a", { href: "#/cluster" }, "Coordinators")),
    failure
      ? renderMissingData(cluster)
      : h(
          "ul",
          { class: "inline" },
          nodes.map(({ id, state }) => h("li", {}, `${id} `, renderBadge(state))),
        ),
    groups.filter(({ leader }) => !leader).map(({ id }) => h("p", {}, renderBadge(`group ${id} has no leader`, "bad"))),
  );
}

function renderParticipants(participants) {
  const unhealthy = findUnhealthyEndpoints(participants);
  return h(
    "section",
    { class: "card", "data-key": "participants" },
    h("h2", {}, h("a", { href: "#/participants" }, "Participants")),
    participants.failure
      ? renderMissingData(participants)
      : unhealthy.map(endpoint =>
          h("p", { "data-key": endpoint.endpoint }, `${formatEndpoint(endpoint)} `, renderBadge(endpoint.state)),
        ),
    !participants.failure && unhealthy.length === 0 && h("p", {}, "No known problems."),
  );
}
