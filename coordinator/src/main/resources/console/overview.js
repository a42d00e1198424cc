/** The overview page: cluster health, transactions and sagas that need attention, and recent activity. */

import { renderActivity } from "./activity.js";
import { request, requestFromLeaders, requestOptional } from "./api.js";
import { formatAttention, formatCount, renderBadge, renderCauseAndRemedy, renderMissingData } from "./components.js";
import { renderContradictions } from "./contradictions.js";
import { h } from "./dom.js";
import { renderGroupNotices } from "./group-health.js";
import { findHeadlines, findSagasGap, hasTroubledSagas, withoutUncheckedGroups } from "./headlines.js";
import { findImpairedNodes, findLostNodes } from "./node-health.js";
import { findEndpointProblem, renderEndpointState, renderServiceProblems } from "./participants.js";
import { loadResumptions, renderBlockedNotice } from "./resumptions.js";
import { formatDuration, now, renderInstant } from "./time.js";
import { renderTransactionTable } from "./transaction-table.js";

const SEARCH_LIMIT = 500;
const ROWS_PER_CAUSE = 3;
const SAGA_LIMIT = 50;
const MAX_FURTHER_HEADLINES = 5;

export async function load() {
  const [result, participants, activity, actions, sagas, resumptions, contradictions, measurements] = await Promise.all(
    [
      search("ANY"),
      requestOptional("participants"),
      requestOptional("activity"),
      requestFromLeaders("actions"),
      requestFromLeaders(`sagas?attention=ANY&limit=${SAGA_LIMIT}`),
      loadResumptions(),
      requestOptional("cluster/contradictions"),
      requestOptional("cluster/measurements"),
    ],
  );
  const loadedIds = new Set(result.transactions.map(({ id }) => id));
  // Results are newest first. Many that wait for a failed participant must not hide the few that need an operator.
  for (const code of result.next ? ["HEURISTIC", "FORGOTTEN_BY_PARTICIPANT"] : []) {
    const { transactions } = await search(code);
    result.transactions.push(...transactions.filter(({ id }) => !loadedIds.has(id)));
  }
  return { ...result, participants, activity, actions, sagas, resumptions, contradictions, measurements };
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
  const checked = withoutUncheckedGroups(cluster, data.measurements);
  return [
    h(
      "div",
      { class: "status-row" },
      renderSummary(data, causes, cluster, staleSince),
      renderCard("Coordinators", "cluster", staleSince === 0 && renderCoordinators(checked)),
      renderCard("Participants", "participants", staleSince === 0 && renderParticipants(data.participants)),
    ),
    renderContradictions(data.contradictions),
    renderGroupNotices(checked),
    renderNodeNotices(cluster, data.measurements),
    renderGaps(data),
    renderServiceProblems(data.participants.problems ?? []),
    renderActionsNotice(data.actions),
    renderSagasNotice(data.sagas),
    renderBlockedNotice(data.resumptions),
    causes.map(cause => renderCause(cause, data.next)),
    renderActivity(data.activity),
  ];
}

/** Returns the headline, which is also the title of the browser tab. */
export function getTitle(data, cluster) {
  return findHeadlines(data, cluster)[0].title;
}

function renderSummary(data, causes, cluster, staleSince) {
  const [{ title, tone }, ...further] = findHeadlines(data, cluster);
  const since = causes[0]?.since;
  if (staleSince !== 0) {
    return h(
      "div",
      { class: "summary warn" },
      h("h1", { tabindex: -1 }, "The current status is unknown"),
      h("p", {}, `${formatDuration(now() - staleSince)} ago: ${title}.`),
    );
  }
  const omitted = further.length - MAX_FURTHER_HEADLINES;
  return h(
    "div",
    { class: `summary ${tone}` },
    h("h1", { tabindex: -1 }, title),
    further.length > 0 &&
      h(
        "ul",
        {},
        further.slice(0, MAX_FURTHER_HEADLINES).map(headline => h("li", {}, headline.title)),
        omitted > 0 && h("li", {}, formatCount(omitted, "further problem")),
      ),
    since && h("p", {}, `The longest wait of a transaction is ${formatDuration(now() - Date.parse(since))}.`),
    tone === "good" && h("p", {}, "No transactions need attention."),
  );
}

function renderNodeNotices(cluster, measurements) {
  const renderNotice = ({ title, remedy }, tone) =>
    h("p", { class: `notice ${tone}`, "data-key": title }, `${title}. ${remedy}`);
  return [
    findLostNodes(cluster, measurements).map(problem => renderNotice(problem, "bad")),
    findImpairedNodes(cluster, measurements).map(problem => renderNotice(problem, "warn")),
    renderMissingData({ failure: measurements.failure }),
  ];
}

/** A node that is down is missing from every response, and is named once. */
function renderGaps({ missing, participants, measurements }) {
  const gaps = [...missing];
  for (const gap of [participants, measurements].flatMap(response => response.missing ?? [])) {
    if (!gaps.some(({ node }) => node === gap.node)) {
      gaps.push(gap);
    }
  }
  return renderMissingData({ missing: gaps });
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

/** @param content false if the page is stale */
function renderCard(title, page, content) {
  return h(
    "section",
    { class: "card", "data-key": title.toLowerCase() },
    h("h2", {}, h("a", { href: `#/${page}` }, title)),
    content || h("p", {}, "Unknown."),
  );
}

function renderCoordinators(cluster) {
  const { nodes, groups, failure } = cluster;
  if (failure) {
    return renderMissingData(cluster);
  }
  return [
    h(
      "ul",
      { class: "inline" },
      nodes.map(({ id, state }) => h("li", {}, `${id} `, renderBadge(state))),
    ),
    renderLeaders(groups),
    groups.filter(({ leader }) => !leader).map(({ id }) => h("p", {}, renderBadge(`group ${id} has no leader`, "bad"))),
  ];
}

function renderLeaders(groups) {
  const byLeader = Map.groupBy(
    groups.filter(({ leader }) => leader),
    ({ leader }) => leader,
  );
  const leaders = [...byLeader].map(([id, led]) =>
    groups.length > 1 ? `${id} (${formatCount(led.length, "group")})` : id,
  );
  return leaders.length > 0 && h("p", {}, leaders.length > 1 ? "Leaders: " : "Leader: ", leaders.sort().join(", "));
}

function renderParticipants(view) {
  if (view.failure) {
    return renderMissingData(view);
  }
  const problems = view.problems ?? [];
  const troubled = view.participants.filter(
    endpoint => endpoint.state === "DOWN" || endpoint.state === "SLOW" || findEndpointProblem(endpoint, problems),
  );
  const named = new Set(troubled.flatMap(({ endpoint, participants }) => [endpoint, ...participants]));
  const unlisted = new Set(problems.map(({ service }) => service).filter(service => !named.has(service)));
  return [
    troubled.map(endpoint =>
      h(
        "p",
        { "data-key": endpoint.endpoint },
        `${endpoint.participants.join(", ") || endpoint.endpoint} `,
        renderEndpointState(endpoint, problems),
      ),
    ),
    [...unlisted].map(service => h("p", {}, `${service} `, renderBadge("has a problem", "bad"))),
    troubled.length + unlisted.size === 0 && h("p", {}, "No known problems."),
  ];
}
