/** The participants page: the status of each endpoint, unhealthy ones first. */

import { request } from "./api.js";
import { formatCount, renderBadge, renderMissingData, renderProperties } from "./components.js";
import { h } from "./dom.js";
import { renderInstant } from "./time.js";

const NO_CONTACT = "No message was sent here recently. An initiator that commits inline needs none.";

/** The state of an endpoint already shows the code ENDPOINT_DOWN. */
const PROBLEM_BADGES = { HOLDS_LOCKS: "holds locks", CAUSES_ABORTS: "causes aborts" };

export async function load() {
  return request("participants");
}

export function getTitle() {
  return "Participants";
}

export function render(data) {
  const problems = data.problems ?? [];
  return [
    h("h1", { tabindex: -1 }, getTitle()),
    renderMissingData(data),
    renderServiceProblems(problems),
    data.participants.length === 0 && h("p", {}, "No participant has taken part in a recent transaction."),
    data.participants.map(endpoint => renderEndpoint(endpoint, problems)),
  ];
}

/** Renders the coordinator's findings about services, except those that only repeat the state of an endpoint. */
export function renderServiceProblems(problems) {
  return problems
    .filter(({ code }) => code !== "ENDPOINT_DOWN")
    .map(({ code, service, title, message, remedy }) =>
      h(
        "section",
        { class: "card bad", "data-key": `${code} ${service}`, "aria-label": title },
        h("h2", {}, title),
        renderProperties([
          ["Cause", message],
          ["What to do", remedy],
        ]),
      ),
    );
}

export function findEndpointProblem({ participants }, problems) {
  return problems.find(({ code, service }) => code in PROBLEM_BADGES && participants.includes(service));
}

/** A problem of the service replaces a state that shows none. */
export function renderEndpointState(endpoint, problems) {
  const problem = endpoint.state !== "DOWN" && findEndpointProblem(endpoint, problems);
  return problem ? renderBadge(PROBLEM_BADGES[problem.code], "bad") : renderBadge(endpoint.state);
}

function renderEndpoint(status, problems) {
  const { endpoint, participants, state, waiting, lastError, breaker, node, oldest } = status;
  return h(
    "section",
    { class: "card", "data-key": endpoint },
    h("h2", {}, participants.join(", ") || "No recent transactions", " ", renderEndpointState(status, problems)),
    renderProperties([
      ["Endpoint", endpoint],
      ["Contact", state === "UNKNOWN" && !breaker && NO_CONTACT],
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
