/** The cluster page: nodes, groups, their slot shares, and the progress of a change. */

import { request } from "./api.js";
import { formatCount, renderBadge, renderProperties } from "./components.js";
import { h } from "./dom.js";
import { confirmLeaders, renderGroupNotices } from "./group-health.js";

const SLOTS = 16_384;
const FAILOVER_BADGES = {
  POSSIBLE: ["possible", "good"],
  BLOCKED: ["blocked", "bad"],
  TOO_FEW_REPLICAS: ["too few replicas", "warn"],
};

export async function load() {
  return confirmLeaders(await request("cluster"));
}

/** The layout comes from the leader of group 0, and takes seconds while there is none. */
export async function loadDetails() {
  return request("cluster/layout");
}

export function getTitle() {
  return "Cluster";
}

/** The layout is null until it has loaded. It may list other nodes and groups than the status, which is read separately. */
export function render({ nodes, groups }, cluster, route, staleSince, layout) {
  const placedNodes = indexById(layout?.nodes);
  const placedGroups = indexById(layout?.groups);
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    h("p", {}, "The console of any coordinator shows the whole cluster."),
    renderGroupNotices({ groups }),
    h("section", { class: "card", "data-key": "layout" }, renderLayout(layout)),
    h("h2", {}, "Nodes"),
    h(
      "div",
      { class: "tiles" },
      nodes.map(node => renderNode(node, placedNodes.get(node.id), groups)),
    ),
    h("h2", {}, "Groups"),
    h(
      "div",
      { class: "tiles" },
      groups.map(group => renderGroup(group, placedGroups.get(group.id))),
    ),
  ];
}

function indexById(items = []) {
  return new Map(items.map(item => [item.id, item]));
}

function renderLayout(layout) {
  if (layout === null) {
    return [h("h2", {}, "Layout"), h("p", {}, "Loading…")];
  }
  if (layout.failure) {
    return [
      h("h2", {}, "Layout"),
      h("p", { class: "notice warn" }, "The layout could not be loaded. ", layout.failure),
    ];
  }
  const { settled, replicas, replicaChangesLeft, slotsToMove, slotMove, waitingFor, nodes, groups } = layout;
  const changing = replicaChangesLeft > 0 || slotsToMove > 0;
  const size = `${formatCount(nodes.length, "node")} and ${formatCount(groups.length, "group")}`;
  return [
    h(
      "h2",
      {},
      "Layout ",
      settled ? renderBadge("settled", "good") : renderBadge(changing ? "changing" : "not settled", "warn"),
    ),
    renderProperties([
      ["Size", `${size}, with up to ${formatCount(replicas, "replica")} of each group`],
      ["Replicas", replicaChangesLeft > 0 && `${replicaChangesLeft.toLocaleString("en")} left to add or remove`],
      ["Slots", slotsToMove > 0 && `${slotsToMove.toLocaleString("en")} left to move`],
      ["Moving now", slotMove && formatSlotMove(slotMove)],
      ["Waiting because", waitingFor],
    ]),
  ];
}

function formatSlotMove({ from, to, source, target }) {
  return `Slots ${from} to ${to}, from group ${source} to group ${target}`;
}

function renderNode(node, placed, groups) {
  const ledGroups = groups.filter(({ leader }) => leader === node.id).map(({ id }) => id);
  return h(
    "section",
    { class: "card", "data-key": node.id },
    h("h3", {}, node.id, " ", renderBadge(node.state), placed && [" ", renderBadge(placed.state)]),
    renderProperties([
      ["Console", renderConsoleLink(node)],
      ["Zone", placed?.zone],
      ["Hosts", placed && (formatGroups(placed.groups) || "no group")],
      ["Leader of", formatGroups(ledGroups)],
      ["Version", node.version],
    ]),
  );
}

function formatGroups(ids) {
  return ids.length > 0 && `${ids.length === 1 ? "group" : "groups"} ${ids.join(", ")}`;
}

/** Renders a link to a node's console, or only the text if the node's URL is not an HTTP URL. */
export function renderConsoleLink({ id, url }, text = url) {
  return /^https?:\/\//.test(url)
    ? h("a", { href: `${url.replace(/\/+$/, "")}/console/`, rel: "noreferrer", "data-key": id }, text)
    : text;
}

function renderGroup({ id, leader, term, replicas, failover }, placed) {
  const quorum = Math.floor(replicas.length / 2) + 1;
  const moving = placed && String([...placed.nodes].sort()) !== String([...placed.target].sort());
  return h(
    "section",
    { class: "card", "data-key": `group ${id}` },
    h("h3", {}, `Group ${id} `, leader ? renderBadge(`led by ${leader}`, "good") : renderBadge("no leader", "bad")),
    h("p", {}, `Term ${term}. A quorum is ${quorum} of ${formatCount(replicas.length, "replica")}.`),
    renderProperties([
      ["Failover", leader && renderBadge(...(FAILOVER_BADGES[failover?.state] ?? ["unknown"]))],
      ["Slot share", placed && renderSlotShare(placed.slots)],
      ["Joining replica", placed?.joining],
      ["Leaving replica", placed?.leaving],
      ["Target nodes", moving && placed.target.join(", ")],
      ...replicas.map(({ node, role, lastIndex, lag }) => [
        node,
        [
          renderBadge(role),
          lastIndex === null || lastIndex < 0 ? "" : ` at log index ${lastIndex}`,
          lag ? `, ${formatCount(lag, "entry", "entries")} behind` : "",
        ],
      ]),
    ]),
  );
}

function renderSlotShare(slots) {
  const share = (slots / SLOTS).toLocaleString("en", { style: "percent", maximumFractionDigits: 1 });
  return [`${share} (${formatCount(slots, "slot")})`, h("meter", { max: SLOTS, value: slots, "aria-hidden": "true" })];
}
