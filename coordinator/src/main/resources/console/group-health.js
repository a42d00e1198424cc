/** Describes the groups that have no quorum, commit nothing, or could not elect a successor to their leader. */

import { h } from "./dom.js";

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

/** Returns the headline for groups without a quorum, or null. The groups of a failed request are stale. */
export function formatLostQuorum({ groups = [], failure }) {
  const affected = failure ? [] : groups.filter(lacksQuorum);
  const subject = formatSubject(affected, groups);
  return affected.length > 0 ? `${subject} ${subject.startsWith("Groups") ? "have" : "has"} no quorum` : null;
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
