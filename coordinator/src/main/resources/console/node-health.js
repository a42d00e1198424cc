/** Finds the problems of single coordinators, by the rules and the default limits of "assent status". */

const MAX_LAG = 1_000;
const MAX_SKEW_MILLIS = 10_000;
const REJECTS_CREDENTIALS = "The node rejects the credentials.";

/** Returns the IDs of the nodes that run, but of which nothing else is known. */
export function findDenyingNodes({ missing = [] }) {
  return missing.filter(({ reason }) => reason === REJECTS_CREDENTIALS).map(({ node }) => node);
}

/** Returns a { title, remedy } for each node that has not reported its state. */
export function findLostNodes({ nodes = [], failure }, measurements) {
  const denying = findDenyingNodes(measurements);
  return (failure ? [] : nodes)
    .filter(({ state }) => state !== "UP")
    .map(({ id }) =>
      denying.includes(id)
        ? describe(id, "rejects the credentials", "Give all nodes the same secrets and clients.")
        : describe(id, "does not respond", "Start it, or check the network."),
    );
}

/** Returns a { title, remedy } for each problem of a node that responds. */
export function findImpairedNodes({ nodes = [], groups = [], failure }, { nodes: measured = [] }) {
  return (failure ? [] : nodes)
    .filter(({ state }) => state === "UP")
    .flatMap(({ id }) => {
      const own = measured.find(node => node.id === id);
      const replicas = groups.flatMap(group => group.replicas).filter(({ node }) => node === id);
      return [
        own?.roomBytes <= 0 && describe(id, "is short of disk space", "Enlarge its volume."),
        own?.ready === false && describe(id, "is not ready", "If this lasts, read its log."),
        replicas.some(({ role }) => role === "UNKNOWN") &&
          describe(id, "does not serve one of its replicas", "If this lasts, read its log."),
        replicas.some(({ lag }) => lag > MAX_LAG) &&
          describe(id, "lags behind the leader", "If this lasts, check its disk and its network."),
        own && isSkewed(own, measured) && describe(id, "has a clock skew", "Correct the wrong clock, and restart."),
      ].filter(Boolean);
    });
}

/** Compares a clock with the median, so that a wrong clock at the serving node is attributed to that node. */
function isSkewed({ clockOffsetMillis, clockErrorMillis }, all) {
  const median = all.toSorted((a, b) => a.clockOffsetMillis - b.clockOffsetMillis)[Math.floor((all.length - 1) / 2)];
  const skew = Math.abs(clockOffsetMillis - median.clockOffsetMillis);
  return skew - clockErrorMillis - median.clockErrorMillis > MAX_SKEW_MILLIS;
}

function describe(id, problem, remedy) {
  return { title: `Coordinator ${id} ${problem}`, remedy };
}
