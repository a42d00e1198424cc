/** The form and the paging links of a search page. */

import { h } from "./dom.js";

const AGES = { PT30S: "30 seconds", PT5M: "5 minutes", PT1H: "1 hour", P1D: "1 day" };

/** On a narrow screen, the form starts collapsed, so that the results are visible. The width is that of console.css. */
const NARROW = matchMedia("(max-width: 55rem)");

NARROW.addEventListener("change", () => document.querySelector(".filters")?.toggleAttribute("open", !NARROW.matches));

/** The form is keyed by the query, so that input survives a refresh and is reset by a different search. */
export function renderSearchForm(query, ...fields) {
  const filters = removeCursor(query);
  return h(
    "details",
    { class: "card filters", open: !NARROW.matches, "data-key": `search ${filters}` },
    h("summary", {}, `Filters: ${[...filters].map(([name, value]) => `${name} ${value}`).join(", ") || "none"}`),
    h(
      "form",
      { class: "search", role: "search", "data-action": "search" },
      fields,
      h("button", { class: "primary" }, "Search"),
    ),
  );
}

export function renderInput(query, name, label, placeholder) {
  return h(
    "label",
    {},
    label,
    h("input", { name, value: query.get(name), placeholder, autocomplete: "off", spellcheck: "false" }),
  );
}

/** Renders the input of an instant, which it shows in UTC like the rest of the console. */
export function renderTimeInput(query, name, label) {
  const millis = Date.parse(query.get(name));
  const value = Number.isNaN(millis) ? null : new Date(millis).toISOString().slice(0, 16);
  return h("label", {}, `${label} (UTC)`, h("input", { type: "datetime-local", name, value }));
}

export function renderSelect(query, name, label, values, valueLabels = {}) {
  const selected = query.get(name);
  const options = selected && !values.includes(selected) ? [selected, ...values] : values;
  return h(
    "label",
    {},
    label,
    h(
      "select",
      { name },
      h("option", { value: "" }, "No filter"),
      options.map(value => h("option", { value, selected: value === selected }, valueLabels[value] ?? value)),
    ),
  );
}

export function renderAgeSelect(query, label) {
  return renderSelect(query, "olderThan", label, Object.keys(AGES), AGES);
}

/** Removes invisible characters at both ends, and the quotation marks around a value that was copied from a command. */
function clean(text) {
  return text
    .replace(/^[\s\p{Cf}]+|[\s\p{Cf}]+$/gu, "")
    .replace(/^[\p{Quotation_Mark}`](.*)[\p{Quotation_Mark}`]$/u, "$1");
}

/**
 * Returns the URL of the search results. An ID replaces all other filters, and a complete one leads to its own page.
 *
 * @param completeId matches a complete ID. Any text around it, such as the rest of a URL, is dropped
 */
export function buildUrl(page, form, completeId) {
  const query = readFilters(form);
  const text = query.get("id")?.toLowerCase();
  if (!text) {
    return `#/${page}?${query}`;
  }
  const id = completeId.exec(text)?.[0];
  // A list shows a name, an ellipsis and the end of the ID.
  const part = text.replace(/^.*(…|\.\.\.)(?=.)/, "").replace(/(…|\.\.\.)$/, "");
  return id ? `#/${page}/${id}` : `#/${page}?${new URLSearchParams({ id: part })}`;
}

/** Renders the coordinator's reason for rejecting a search. */
export function renderRejection({ message }) {
  return h("p", { class: "notice bad", role: "alert" }, message);
}

/** Returns the fields of a search form that have a value. */
function readFilters(form) {
  const filters = [...new FormData(form)]
    .map(([name, value]) => [name, clean(value)])
    .filter(([, value]) => value !== "")
    .map(([name, value]) => [name, form.elements[name].type === "datetime-local" ? `${value}:00Z` : value]);
  return new URLSearchParams(filters);
}

/** @param next the cursor of the next page, if there is one */
export function renderPaging(page, query, next) {
  return h(
    "p",
    { class: "buttons" },
    query.has("cursor") && h("a", { href: `#/${page}?${removeCursor(query)}` }, "Newest"),
    next && h("a", { href: `#/${page}?${withCursor(query, next)}` }, "Older"),
  );
}

export function withCursor(query, cursor) {
  const page = new URLSearchParams(query);
  page.set("cursor", cursor);
  return page;
}

function removeCursor(query) {
  const firstPage = new URLSearchParams(query);
  firstPage.delete("cursor");
  return firstPage;
}
