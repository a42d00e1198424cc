/** Describes the groups that have no quorum or no leader, commit nothing, or could not elect a successor. */

import { h } from "./dom.js";

/** Removes each leader that has not itself confirmed its role, because the survivors may still name a dead one. */
export function confirmLeaders(cluster) {
  const isConfirmed = ({ leader, replicas }) => replicas.some(({ node, role }) => node === leader && role === "LEADER");
  return cluster.groups
    ? { ...cluster, groups: cluster.groups.map(group => (isConfirmed(group) ? group : { ...group, leader: null })) }
    : cluster;
}

/** A replica's role is known only if its node responds. */
function lacksQuorum({ replicas }) {
  return 2 * replicas.filter(({ role }) => role !== "UNKNOWN").length <= replicas.length;
}

function isBlocked({ failover }) {
  return failover?.state === "BLOCKED";
}

function formatSubject(affected, groups) {
  if (affected.length === groups.length) {
    return "The cluster";
  }
  return affected.length === 1 ? `Group ${affected[0].id}` : `Groups ${affected.map(({ id }) => id).join(", ")}`;
}

/** The groups of a failed request are stale. */
function formatLack({ groups = [], failure }, isAffected, lacking) {
  const affected = failure ? [] : groups.filter(isAffected);
  const subject = formatSubject(affected, groups);
  return affected.length > 0 ? `${subject} ${subject.startsWith("Groups") ? "have" : "has"} no ${lacking}` : null;
}

/** Returns the headline for groups without a quorum, or null. */
export function formatLostQuorum(cluster) {
  return formatLack(cluster, lacksQuorum, "quorum");
}

/** Returns the headline for groups that have a quorum but no leader, or null. */
export function formatMissingLeader(cluster) {
  return formatLack(cluster, group => !group.leader && !lacksQuorum(group), "leader");
}

/** Returns the headline for groups whose leader commits nothing, or null. */
export function formatStall({ groups = [], failure }) {
  const affected = failure ? [] : groups.filter(({ commits }) => commits === false);
  return affected.length > 0 ? `${formatSubject(affected, groups)} cannot commit` : null;
}

/** Returns the headline for groups that could not elect a successor, or null. */
export function formatBlockedFailover({ groups = [], failure }) {
  const affected = failure ? [] : groups.filter(isBlocked);
  return affected.length > 0 ? `${formatSubject(affected, groups)} cannot fail over` : null;
}

/** Returns each failing connection once, however many groups report it. */
export function findFailedConnections({ groups = [] }) {
  const all = groups.flatMap(({ failover }) => failover?.failedConnections ?? []);
  return [...new Map(all.map(connection => [`${connection.from} ${connection.to}`, connection])).values()];
}

export function renderGroupNotices(cluster) {
  const tone = formatBlockedFailover(cluster) ? "bad" : "warn";
  return [
    formatLostQuorum(cluster) &&
      h(
        "p",
        { class: "notice bad", "data-key": "quorum" },
        "This coordinator reaches no majority of the replicas, without which no transaction can commit. ",
        "Start the missing nodes, or repair the network. If a majority has lost its data, run ",
        h("code", {}, "assent backup create --allow-local"),
        " and restore that backup.",
      ),
    formatMissingLeader(cluster) &&
      h(
        "p",
        { class: "notice bad", "data-key": "leader" },
        "No transaction can commit without a leader. If the election takes more than a few seconds, check the ",
        "connections between the Raft addresses.",
      ),
    !formatLostQuorum(cluster) &&
      formatStall(cluster) &&
      h(
        "p",
        { class: "notice bad", "data-key": "stall" },
        "A leader has work, but commits nothing. Check the disks of the coordinators, and the network between them.",
      ),
    findFailedConnections(cluster).map(({ from, to, detail }) =>
      h(
        "p",
        { class: `notice ${tone}`, "data-key": `connection ${from} ${to}` },
        `${from} cannot open Raft connections to ${to}, which an election may need. ${detail}.`,
      ),
    ),
  ];
}
