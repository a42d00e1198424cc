/** Calls the REST API of the coordinator that served this page. That node queries the others. */

import { syncClock } from "./time.js";

/** Longer than a coordinator waits for other nodes or for a leader. */
const TIMEOUT_MILLIS = 10_000;
const LEADER_TIMEOUT_MILLIS = 2_000;

/** Kept only in memory, so it is discarded when the tab is closed or reloaded. */
let secret = null;

/** The client name that belongs to the secret; null with the shared secret or without security. */
export let caller = null;

/** A failed request. The message is shown to the operator. */
export class ApiError extends Error {
  constructor(message, status, problem) {
    super(message);
    this.status = status;
    this.problem = problem;
  }

  get isUnauthenticated() {
    return this.status === 401;
  }

  /** Whether a retry cannot succeed, for example because of an unknown ID or an invalid filter. */
  get isPermanent() {
    return this.status >= 400 && this.status < 500 && this.status !== 429 && !this.isUnauthenticated;
  }
}

export function hasSecret() {
  return secret !== null;
}

/**
 * Uses a secret from now on, provided that it has a role that may use the console.
 *
 * @throws ApiError if the coordinator does not accept it
 */
export async function signIn(candidate) {
  await request("transactions?limit=1", undefined, candidate);
  secret = candidate;
}

/**
 * Sends a request to a path below /v1/ and returns the parsed response body.
 *
 * @param body the body of a POST request; omit it for a GET request
 * @throws ApiError if the request fails
 */
export async function request(path, body, bearer = secret) {
  const headers = { Accept: "application/json, application/problem+json" };
  if (bearer !== null) {
    headers.Authorization = `Bearer ${bearer}`;
  }
  const options = { headers, cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MILLIS) };
  if (body !== undefined) {
    headers["Content-Type"] = "application/json";
    options.method = "POST";
    options.body = JSON.stringify(body);
  }
  let response;
  try {
    response = await fetch(new URL(`../v1/${path}`, location.href), options);
  } catch (cause) {
    const message = cause.name === "TimeoutError" ? "The request timed out." : "The coordinator is unreachable.";
    throw new ApiError(message, 0, null);
  }
  syncClock(response.headers.get("Date"));
  caller = response.headers.get("Assent-Caller");
  const json = await response.json().catch(() => null);
  if (!response.ok || json === null) {
    const message = json?.detail ?? `The response (status ${response.status}) could not be parsed.`;
    throw new ApiError(message, response.status, json);
  }
  return json;
}

/** Requests data that a page can do without. Returns { failure, status } instead of throwing, except on a 401. */
export async function requestOptional(path) {
  try {
    return await request(path);
  } catch (error) {
    if (error.isUnauthenticated) {
      throw error;
    }
    return { failure: error.message, status: error.status };
  }
}

/** Awaits a search. Returns { rejection } instead of throwing if a filter is invalid, so that the form can stay. */
export function catchInvalidFilter(search) {
  return search.catch(error => (error.status === 400 ? { rejection: error } : Promise.reject(error)));
}

/** Sends a request that waits for a leader, whose absence must not hold back the rest of the page. */
export function requestFromLeaders(path) {
  const timedOut = { failure: "The request timed out." };
  const timeout = new Promise(resolve => setTimeout(() => resolve(timedOut), LEADER_TIMEOUT_MILLIS));
  return Promise.race([requestOptional(path), timeout]);
}
