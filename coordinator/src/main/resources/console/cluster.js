/** The cluster page: nodes, group leaders and replication lag. */

import { request } from "./api.js";
import { formatCount, renderBadge, renderProperties } from "./components.js";
import { h } from "./dom.js";

export async function load() {
  return request("cluster");
}

export function getTitle() {
  return "Cluster";
}

export function render({ nodes, groups }) {
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    h("p", {}, "The console of any coordinator shows the whole cluster."),
    h(
      "div",
      { class: "tiles" },
      nodes.map(node => renderNode(node, groups)),
    ),
    groups.map(renderGroup),
  ];
}

function renderNode(node, groups) {
  const ledGroups = groups.filter(({ leader }) => leader === node.id).map(({ id }) => `group ${id}`);
  return h(
    "section",
    { class: "card", "data-key": node.id },
    h("h2", {}, node.id, " ", renderBadge(node.state)),
    renderProperties([
      ["Console", renderConsoleLink(node)],
      ["Leader of", ledGroups.join(", ")],
      ["Version", node.version],
    ]),
  );
}

/** Renders a link to a node's console, or only the text if the node's URL is not an HTTP URL. */
export function renderConsoleLink({ id, url }, text = url) {
  return /^https?:\/\//.test(url)
    ? h("a", { href: `${url.replace(/\/+$/, "")}/console/`, rel: "noreferrer", "data-key": id }, text)
    : text;
}

function renderGroup({ id, leader, term, replicas }) {
  const quorum = Math.floor(replicas.length / 2) + 1;
  return h(
    "section",
    { class: "card", "data-key": `group ${id}` },
    h("h2", {}, `Group ${id} `, leader ? renderBadge(`led by ${leader}`, "good") : renderBadge("no leader", "bad")),
    h("p", {}, `Term ${term}. A quorum is ${quorum} of ${formatCount(replicas.length, "replica")}.`),
    renderProperties(
      replicas.map(({ node, role, lastIndex, lag }) => [
        node,
        [
          renderBadge(role),
          lastIndex === null ? "" : ` at log index ${lastIndex}`,
          lag ? `, ${formatCount(lag, "entry", "entries")} behind` : "",
        ],
      ]),
    ),
  );
}
