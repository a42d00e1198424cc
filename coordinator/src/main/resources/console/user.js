/** The name and the roles of the console's user. */

import { hasSecret, request } from "./api.js";
import { h } from "./dom.js";

const NOBODY = { name: null, roles: [] };

/** The roles are null if the coordinator's release does not report them. */
let user = NOBODY;

/** Never fails. After a temporary failure, the last known user remains. */
export async function loadUser() {
  try {
    user = await request("caller");
  } catch (error) {
    if (error.status === 404) {
      user = { name: null, roles: null };
    } else if (error.isUnauthenticated || error.isPermanent) {
      user = NOBODY;
    }
  }
}

/** Returns whether to offer the actions that change a transaction or a saga. */
export function mayOperate() {
  return user.roles?.includes("OPERATOR") ?? true;
}

/** A user with a client certificate has a name, but cannot sign out. */
export function renderUser() {
  const { name, roles } = user;
  return [
    name && h("span", {}, h("strong", {}, name), ` (${roles.join(", ")})`),
    !name && hasSecret() && roles?.length > 0 && h("span", {}, "Shared secret"),
    hasSecret() && h("button", { type: "button", "data-action": "signOut", "data-key": "signOut" }, "Sign out"),
  ];
}
