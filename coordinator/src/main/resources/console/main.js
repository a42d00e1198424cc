/** Routes to a page, refreshes it periodically, and warns when its data is stale. */

import { openAbortDialog } from "./abort.js";
import * as actionsPage from "./actions.js";
import { requestOptional } from "./api.js";
import * as clusterPage from "./cluster.js";
import { h, patch } from "./dom.js";
import { confirmLeaders } from "./group-health.js";
import * as overviewPage from "./overview.js";
import * as participantsPage from "./participants.js";
import { openResolutionDialog } from "./resolution.js";
import { openInterventionDialog } from "./saga-intervention.js";
import * as sagaPage from "./saga.js";
import * as sagasPage from "./sagas.js";
import { openSignInDialog } from "./secret.js";
import { formatDuration, formatTime, now } from "./time.js";
import * as transactionPage from "./transaction.js";
import * as transactionsPage from "./transactions.js";
import { loadUser, renderUser } from "./user.js";
import * as waitsPage from "./waits.js";

const REFRESH_INTERVAL_MILLIS = 5_000;
const PAGES = new Map([
  ["transactions", transactionsPage],
  ["sagas", sagasPage],
  ["participants", participantsPage],
  ["waits", waitsPage],
  ["actions", actionsPage],
  ["cluster", clusterPage],
]);
const DETAIL_PAGES = new Map([
  ["transactions", transactionPage],
  ["sagas", sagaPage],
]);

const main = document.getElementById("main");
const dialog = document.getElementById("dialog");
const freshness = document.getElementById("freshness");
const user = document.getElementById("user");
const announcement = document.getElementById("announcement");

let route = parseRoute();
/** The result of the last successful refresh. */
let snapshot = { data: null, cluster: {}, loadedAt: 0 };
/** The last result of the page's optional loadDetails, and the refresh that requested it. */
let details = { data: null, refreshId: 0 };
/** The error of the last refresh, or null if it succeeded. */
let error = null;
let refreshStopped = false;
/** Prevents the sign-in dialog from reopening after the user has dismissed it. */
let signInPrompted = false;
let refreshTimer = 0;
/** Identifies the latest refresh, so that a late response cannot replace a newer one or appear on another page. */
let latestRefreshId = 0;

function parseRoute() {
  const [path, query = ""] = location.hash.replace(/^#\/?/, "").split("?");
  const [name, id] = path.split("/");
  const page = (id ? DETAIL_PAGES.get(name) : null) ?? PAGES.get(name) ?? overviewPage;
  return { page, name, id, query: new URLSearchParams(query) };
}

async function refresh() {
  clearTimeout(refreshTimer);
  latestRefreshId += 1;
  const refreshId = latestRefreshId;
  void refreshDetails(refreshId);
  try {
    const [cluster, data] = await Promise.all([
      requestOptional("cluster").then(confirmLeaders),
      route.page.load(route),
      loadUser().then(() => patch(user, renderUser())),
    ]);
    if (refreshId !== latestRefreshId) {
      return;
    }
    // Keep the last known nodes after a failure, so that the page can still link to their consoles.
    snapshot = { data, cluster: cluster.failure ? { ...snapshot.cluster, ...cluster } : cluster, loadedAt: now() };
    error = null;
    signInPrompted = false;
  } catch (caught) {
    if (refreshId !== latestRefreshId) {
      return;
    }
    error = caught;
    if (caught.isPermanent) {
      snapshot = { ...snapshot, data: null, loadedAt: now() };
    }
  }
  scheduleRefresh();
  render();
  if (error?.isUnauthenticated && !signInPrompted && !dialog.open) {
    signInPrompted = true;
    openSignInDialog(dialog);
  }
}

/** Loads data that may take long, without delaying the rest of the page. */
async function refreshDetails(refreshId) {
  const requestedBy = route;
  if (requestedBy.page.loadDetails) {
    const data = await requestedBy.page.loadDetails().catch(({ message }) => ({ failure: message }));
    if (requestedBy === route && refreshId > details.refreshId) {
      details = { data, refreshId };
      render();
    }
  }
}

function scheduleRefresh() {
  clearTimeout(refreshTimer);
  if (!refreshStopped && !document.hidden && !error?.isUnauthenticated) {
    refreshTimer = setTimeout(refresh, REFRESH_INTERVAL_MILLIS);
  }
}

function render() {
  const { data, cluster, loadedAt } = snapshot;
  patch(freshness, [renderFreshness()]);
  const isPaused = refreshStopped || document.hidden;
  main.classList.toggle("stale", error !== null || isPaused);
  if (data !== null) {
    const title = route.page.getTitle(data, cluster);
    document.title = `${error ? "No response" : isPaused ? `Paused: ${title}` : title} · Assent`;
    patch(main, route.page.render(data, cluster, route, error === null ? 0 : loadedAt, details.data));
    announce(error ? `The data is stale. ${error.message}` : title);
  } else if (error?.isUnauthenticated) {
    patch(main, [h("h1", { tabindex: -1 }, "Sign-in required")]);
  } else if (error !== null) {
    const fieldErrors = error.problem?.errors ?? [];
    const searchPage = route.id && `#/${route.name}`;
    patch(main, [
      h("h1", { tabindex: -1 }, "This page could not be loaded"),
      h("p", { class: "notice bad" }, error.message),
      fieldErrors.map(({ field, message }) => h("p", {}, `${field} ${message}`)),
      searchPage && h("p", {}, h("a", { href: searchPage }, "Back to the search")),
    ]);
    announce(error.message);
  } else {
    patch(main, []);
  }
}

/** Updates the live region only when the text changes, because a screen reader announces every update. */
function announce(text) {
  if (announcement.textContent !== text) {
    announcement.textContent = text;
  }
}

/** Renders the age of the data and, if this node does not respond, links to the other nodes. */
function renderFreshness() {
  const { loadedAt, cluster } = snapshot;
  const button = (action, text) => h("button", { type: "button", "data-action": action, "data-key": action }, text);
  if (error?.isUnauthenticated) {
    return h("p", {}, "This cluster requires authentication. ", button("signIn", "Sign in"));
  }
  if (error?.status === 403) {
    return h("p", {}, "Your roles do not permit this page. ", button("signIn", "Sign in"));
  }
  if (error !== null && !error.isPermanent) {
    const links = (cluster.nodes ?? [])
      .filter(({ url }) => !url.startsWith(location.origin))
      .map(node => [clusterPage.renderConsoleLink(node, node.id), " "]);
    return h(
      "p",
      { class: "notice bad" },
      `${location.host}: ${error.message} `,
      loadedAt !== 0 && h("strong", {}, `Last updated ${formatDuration(now() - loadedAt)} ago. `),
      links.length > 0 && ["Other coordinators: ", links],
      button("refresh", "Retry now"),
    );
  }
  if (loadedAt === 0) {
    return h("p", {}, "Loading…");
  }
  const updated = `Updated at ${formatTime(loadedAt)}.`;
  const interval = `${REFRESH_INTERVAL_MILLIS / 1000}\u00a0s`;
  return refreshStopped
    ? h("p", {}, `${updated} Refreshing is off. `, button("startRefreshing", "Start refreshing"))
    : h("p", {}, `${updated} Refreshes every ${interval}. `, button("stopRefreshing", "Stop refreshing"));
}

function findTransaction(wanted) {
  return snapshot.data.transactions.find(({ id }) => id === wanted);
}

/** The click handlers of buttons, by their "data-action" attribute. */
const ACTIONS = {
  refresh,
  stopRefreshing() {
    refreshStopped = true;
    scheduleRefresh();
    render();
  },
  startRefreshing() {
    refreshStopped = false;
    void refresh();
  },
  signIn: () => openSignInDialog(dialog),
  // Reloading discards the secret, and all data that was loaded with it.
  signOut: () => location.reload(),
  close: () => dialog.close(),
  abort: ({ dataset }) => openAbortDialog(dialog, findTransaction(dataset.transaction)),
  resolve: ({ dataset }) => openResolutionDialog(dialog, findTransaction(dataset.transaction), dataset.branch),
  intervene: ({ dataset }) => openInterventionDialog(dialog, snapshot.data, dataset.intervention, dataset.step),
};

document.addEventListener("click", event => {
  const button = event.target.closest("button[data-action]");
  if (button) {
    void ACTIONS[button.dataset.action](button);
  } else if (event.target.closest(".skip")) {
    event.preventDefault();
    main.focus();
  }
});

document.addEventListener("submit", event => {
  event.preventDefault();
  if (event.target.dataset.action === "search") {
    location.hash = route.page.buildSearchUrl(event.target);
  }
});

dialog.addEventListener("close", () => {
  dialog.replaceChildren();
  // The refresh may remove the button that opened the dialog, which loses the focus.
  void refresh().then(() => document.activeElement === document.body && focusHeading());
});

/** Moves the focus to the new content, for keyboard and screen reader users. */
function focusHeading() {
  (main.querySelector("h1") ?? main).focus();
}

window.addEventListener("hashchange", () => {
  dialog.close(); // It belongs to the previous page.
  route = parseRoute();
  snapshot = { ...snapshot, data: null, loadedAt: 0 };
  details = { ...details, data: null };
  error = null;
  highlightCurrentLink();
  render();
  void refresh().then(focusHeading);
});

document.addEventListener("visibilitychange", () => {
  if (document.hidden) {
    scheduleRefresh();
    render();
  } else if (!refreshStopped) {
    void refresh();
  }
});

function highlightCurrentLink() {
  const [, name = ""] = location.hash.split(/[/?]/);
  for (const link of document.querySelectorAll("nav a")) {
    if (link.getAttribute("href") === `#/${name}`) {
      link.setAttribute("aria-current", "page");
    } else {
      link.removeAttribute("aria-current");
    }
  }
}

highlightCurrentLink();
render();
void refresh();
