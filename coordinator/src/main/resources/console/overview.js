/** The overview page: cluster health, transactions and sagas that need attention, and recent activity. */

import { renderActivity } from "./activity.js";
import { request, requestFromLeaders, requestOptional } from "./api.js";
import { formatAttention, formatCount, renderBadge, renderCauseAndRemedy, renderMissingData } from "./components.js";
import { formatContradictions, renderContradictions } from "./contradictions.js";
import { h } from "./dom.js";
import {
  findFailedConnections,
  formatBlockedFailover,
  formatLostQuorum,
  formatStall,
  renderGroupNotices,
} from "./group-health.js";
import { loadResumptions, renderBlockedNotice } from "./resumptions.js";
import { formatDuration, now, renderInstant } from "./time.js";
import { renderTransactionTable } from "./transaction-table.js";

const SEARCH_LIMIT = 500;
const ROWS_PER_CAUSE = 3;
const SAGA_LIMIT = 50;
const HEALTHY = "The cluster is healthy";

export async function load() {
  const [result, participants, activity, actions, sagas, resumptions, contradictions] = await Promise.all([
    search("ANY"),
    requestOptional("participants"),
    requestOptional("activity"),
    requestFromLeaders("actions"),
    requestFromLeaders(`sagas?attention=ANY&limit=${SAGA_LIMIT}`),
    loadResumptions(),
    requestOptional("cluster/contradictions"),
  ]);
  const loadedIds = new Set(result.transactions.map(({ id }) => id));
  // Results are newest first. Many that wait for a failed participant must not hide the few that need an operator.
  for (const code of result.next ? ["HEURISTIC", "FORGOTTEN_BY_PARTICIPANT"] : []) {
    const { transactions } = await search(code);
    result.transactions.push(...transactions.filter(({ id }) => !loadedIds.has(id)));
  }
  return { ...result, participants, activity, actions, sagas, resumptions, contradictions };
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
    renderContradictions(data.contradictions),
    renderGroupNotices(cluster),
    renderMissingData(data),
    renderActionsNotice(data.actions),
    renderSagasNotice(data.sagas),
    renderBlockedNotice(data.resumptions),
    causes.map(cause => renderCause(cause, data.next)),
    renderActivity(data.activity),
  ];
}

/** Returns a one-line summary, which is also the title of the browser tab. */
export function getTitle(data, cluster) {
  const emergency = formatEmergency(data, cluster);
  if (emergency) {
    return emergency;
  }
  if (needsAttention(data)) {
    return formatTroubled(data);
  }
  const hasFailure = [cluster, data.participants, data.actions, data.resumptions, data.contradictions].some(
    ({ failure }) => failure,
  );
  if (data.missing.length > 0 || hasFailure || findSagasGap(data.sagas)) {
    return "No problems found, but the data may be incomplete";
  }
  const unhealthy = [
    ...cluster.nodes.filter(({ state }) => state !== "UP").map(({ id }) => id),
    ...cluster.groups.filter(({ leader }) => !leader).map(({ id }) => `group ${id}`),
    ...(findFailedConnections(cluster).length > 0 ? ["the Raft connections"] : []),
    ...findUnhealthyEndpoints(data.participants).map(formatEndpoint),
    ...(data.actions.reports?.length > 0 ? ["the actions"] : []),
  ];
  return unhealthy.length > 0 ? `No transactions are stuck, but check ${unhealthy.join(", ")}` : HEALTHY;
}

function formatEmergency({ contradictions }, cluster) {
  return (
    formatLostQuorum(cluster) ??
    formatContradictions(contradictions) ??
    formatStall(cluster) ??
    formatBlockedFailover(cluster)
  );
}

function needsAttention({ transactions, sagas, resumptions }) {
  return transactions.length > 0 || hasTroubledSagas(sagas) || resumptions.blocked.length > 0;
}

/** A page that is not the last can be empty while sagas are held. */
function hasTroubledSagas({ sagas = [], next }) {
  return sagas.length > 0 || Boolean(next);
}

/** Counts the transactions and the sagas that need attention, as in "2 transactions and 1 saga need attention". */
function formatTroubled({ transactions, next, sagas: { sagas = [], next: nextSagas }, resumptions }) {
  const sagaCount = new Set([...sagas, ...resumptions.blocked].map(({ id }) => id)).size;
  const subject = [
    transactions.length > 0 && `${next ? "more than " : ""}${formatCount(transactions.length, "transaction")}`,
    sagaCount > 0 && `${nextSagas ? "at least " : ""}${formatCount(sagaCount, "saga")}`,
    sagaCount === 0 && nextSagas && "some sagas",
  ]
    .filter(Boolean)
    .join(" and ");
  const verb = /^\D*1 (transaction|saga)$/.test(subject) ? "needs" : "need";
  return `${subject[0].toUpperCase()}${subject.slice(1)} ${verb} attention`;
}

/** Returns why sagas may be missing, if they may. */
function findSagasGap({ failure, missingGroups = [] }) {
  return missingGroups.length > 0 ? `No leader responded for group ${missingGroups.join(", ")}.` : (failure ?? null);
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
  const isBad = needsAttention(data) || formatEmergency(data, cluster) !== null;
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
    { class: `summary ${isHealthy ? "good" : isBad ? "bad" : "warn"}` },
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

function renderSagasNotice(result) {
  const gap = findSagasGap(result);
  const link = h("a", { href: "#/sagas?attention=ANY" }, "Show the sagas");
  return [
    hasTroubledSagas(result) &&
      h("p", { class: "notice bad", "data-key": "sagas" }, link, " that have failed, are stuck or are held."),
    gap && h("p", { class: "notice warn", "data-key": "sagas gap" }, "The sagas could not all be checked. ", gap),
  ];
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
