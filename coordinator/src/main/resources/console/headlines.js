/** Ranks the problems that the overview has loaded. The first one is its headline. */

import { formatCount } from "./components.js";
import { formatContradictions } from "./contradictions.js";
import {
  findFailedConnections,
  formatBlockedFailover,
  formatLostQuorum,
  formatMissingLeader,
  formatStall,
} from "./group-health.js";
import { findDenyingNodes, findImpairedNodes, findLostNodes } from "./node-health.js";

/** Returns at least one { title, tone }, the most serious first. */
export function findHeadlines(data, cluster) {
  const { contradictions, measurements, participants, actions } = data;
  const checked = withoutUncheckedGroups(cluster, measurements);
  const services = participants.problems ?? [];
  const isMinor = ({ code }) => code === "ENDPOINT_DOWN";
  const titlesOf = problems => problems.map(({ title }) => title);
  const serious = [
    formatLostQuorum(checked),
    formatContradictions(contradictions),
    formatMissingLeader(checked),
    formatStall(checked),
    formatBlockedFailover(checked),
    ...titlesOf(findLostNodes(cluster, measurements)),
    ...titlesOf(services.filter(problem => !isMinor(problem))),
    needsAttention(data) && formatTroubled(data),
  ];
  const minor = [
    ...titlesOf(findImpairedNodes(cluster, measurements)),
    !cluster.failure && findFailedConnections(cluster).length > 0 && "Some Raft connections fail",
    ...titlesOf(services.filter(isMinor)),
    actions.reports?.length > 0 && "Some actions do not complete",
  ];
  const headlines = [
    ...[...new Set(serious)].filter(Boolean).map(title => ({ title, tone: "bad" })),
    ...[...new Set(minor)].filter(Boolean).map(title => ({ title, tone: "warn" })),
  ];
  if (headlines.length > 0) {
    return headlines;
  }
  return isIncomplete(data, cluster)
    ? [{ title: "No problems found, but the data may be incomplete", tone: "warn" }]
    : [{ title: "The cluster is healthy", tone: "good" }];
}

/** A node that rejects the credentials may well be the leader of its groups, or complete their quorum. */
export function withoutUncheckedGroups(cluster, measurements) {
  const denying = findDenyingNodes(measurements);
  const isKnown = ({ leader, replicas }) => leader || !replicas.some(({ node }) => denying.includes(node));
  return { ...cluster, groups: cluster.groups?.filter(isKnown) };
}

function isIncomplete(data, cluster) {
  const { participants, measurements, actions, resumptions, contradictions, sagas } = data;
  return (
    [data, cluster, participants, measurements, actions, resumptions, contradictions].some(
      ({ failure, missing = [] }) => failure || missing.length > 0,
    ) || findSagasGap(sagas) !== null
  );
}

function needsAttention({ transactions, sagas, resumptions }) {
  return transactions.length > 0 || hasTroubledSagas(sagas) || resumptions.blocked.length > 0;
}

/** A page that is not the last can be empty while sagas are held. */
export function hasTroubledSagas({ sagas = [], next }) {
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
export function findSagasGap({ failure, missingGroups = [] }) {
  return missingGroups.length > 0 ? `No leader responded for group ${missingGroups.join(", ")}.` : (failure ?? null);
}
