// Requests to the members' agents, with the operator's login.

const LOGIN = 'login';

/**
 * @typedef {{ name: string, api_url?: string }} Member
 * @typedef {{ base: string, seen_by: string, cluster: { members: Member[] } }} Picture
 * @typedef {[method: string, path: string, body?: unknown, query?: Record<string, string>]} Call
 */

/**
 * The REST API that a member announces, without its path.
 * @param {Member | undefined} member
 */
export function root(member) {
  const url = location.protocol === 'https:' ? member?.api_url?.replace(/^http:/, 'https:') : member?.api_url;
  return url ? new URL('/', url).href : undefined;
}

/**
 * Whether this page was opened at a member's address. Otherwise only its own agent answers it.
 * @param {Picture} picture
 */
export const isAtMember = (picture) => picture.cluster.members.some((it) => root(it) === `${location.origin}/`);

/**
 * Where this page finds a member's REST API. The agent that sent the picture may be behind a proxy or a tunnel.
 * @param {Picture} picture
 * @param {string} name
 */
export function agentOf(picture, name) {
  return name === picture.seen_by ? picture.base : root(picture.cluster.members.find((it) => it.name === name));
}

/** The value of the Authorization header, which is kept until the tab is closed. */
export const login = () => sessionStorage.getItem(LOGIN) ?? undefined;

/**
 * @param {string} name
 * @param {string} password
 */
export const basic = (name, password) => `Basic ${btoa(String.fromCharCode(...new TextEncoder().encode(`${name}:${password}`)))}`;

/** @param {string} accepted a login that an agent has accepted */
export const logIn = (accepted) => sessionStorage.setItem(LOGIN, accepted);

export const logOut = () => sessionStorage.removeItem(LOGIN);

/**
 * Rejects if there is no response, or if the browser does not let this page read it.
 * @param {string | undefined} agent
 * @param {Call} call
 * @param {{ reason?: string, timeoutMs?: number, authorization?: string }} options an empty authorization sends none
 */
export async function send(agent, [method, path, body, query = {}], { reason, timeoutMs, authorization = login() } = {}) {
  const url = new URL(path, agent);
  url.search = new URLSearchParams({ ...query, ...(reason && { reason }) }).toString();
  const response = await fetch(url, {
    method,
    headers: { 'Content-Type': 'application/json', 'X-Matriarch-Page': '1', ...(authorization && { Authorization: authorization }) },
    body: JSON.stringify(body),
    credentials: 'include',
    signal: timeoutMs ? AbortSignal.timeout(timeoutMs) : undefined,
  });
  return { status: response.status, text: await response.text(), code: response.headers.get('X-Matriarch-Refusal') };
}
