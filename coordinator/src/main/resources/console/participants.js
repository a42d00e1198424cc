/** The participants page: the status of each endpoint, unhealthy ones first. */

import { request } from "./api.js";
import { formatCount, renderBadge, renderMissingData, renderProperties } from "./components.js";
import { h } from "./dom.js";
import { renderInstant } from "./time.js";

const NO_CONTACT = "No message was sent here recently. An initiator that commits inline needs none.";

export async function load() {
  return request("participants");
}

export function getTitle() {
  return "Participants";
}

export function render(data) {
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    renderMissingData(data),
    data.participants.length === 0 && h("p", {}, "No participant has taken part in a recent transaction."),
    data.participants.map(renderEndpoint),
  ];
}

function renderEndpoint({ endpoint, participants, state, waiting, lastError, breaker, node, oldest }) {
  return h(
    "section",
    { class: "card", "data-key": endpoint },
    h("h2", {}, participants.join(", ") || "No recent transactions", " ", renderBadge(state)),
    renderProperties([
      ["Endpoint", endpoint],
      ["Contact", state === "UNKNOWN" && NO_CONTACT],
      ["Last error", lastError],
      [
        "Longest wait",
        oldest && [
          h(
            "a",
            { href: `#/transactions/${oldest.transaction}` },
            `${oldest.branch} in …${oldest.transaction.slice(-8)}`,
          ),
          " ",
          renderInstant(oldest.since, "for"),
        ],
      ],
      ["Pending", formatCount(waiting, "message")],
      [
        "Circuit breaker",
        breaker &&
          breaker !== "CLOSED" && [
            renderBadge(breaker),
            " No messages are sent while the breaker is open. Delivery is retried automatically.",
          ],
      ],
      ["Reported by", node],
    ]),
  );
}
