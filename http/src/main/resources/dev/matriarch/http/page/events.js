// Reads the event logs of all members, and shows them as one list.
import { agentOf, isAtMember, login, root, send } from './agents.js';
import { el, pageLink, show } from './dom.js';
import { time } from './words.js';

const SHOWN = 40;
const REFRESH_MS = 3000;

/**
 * @typedef {Record<string, string>} Entry
 * @typedef {{ member: string, events: Entry[], unreachable: string[], requesters_hidden: boolean }} Log
 * @typedef {import('./agents.js').Picture} Picture
 */

/**
 * The last log of each member, which stays visible while the member is down.
 * @type {Map<string, Log>}
 */
const logs = new Map();

/**
 * The login that a member has refused. Each further attempt would be a line in its audit log.
 * @type {Map<string, string | undefined>}
 */
const refused = new Map();

/**
 * @param {string} name
 * @param {string | undefined} base
 * @returns {Promise<string | undefined>} why the log could not be read
 */
async function read(name, base) {
  try {
    const tried = login();
    const answer = await send(base, ['GET', 'event-log', undefined, { limit: `${SHOWN}` }],
      { timeoutMs: REFRESH_MS, authorization: refused.get(name) === tried ? '' : tried });
    /** @type {Log} */
    const log = JSON.parse(answer.text);
    if (!log.events) {
      return `${name} runs Patroni, which records no events.`;
    }
    if (log.requesters_hidden) {
      refused.set(name, tried);
    }
    logs.set(log.member, log);
    return undefined;
  } catch {
    return unreachable(name);
  }
}

/** @param {string} name */
const unreachable = (name) => `Events of ${name} may be missing: this page cannot reach it. If it has just started, reload the page.`;

/** @param {Entry} event */
function item(event) {
  const details = ['request', 'user', 'address', 'reason'].filter((it) => event[it]).map((it) => `${it}: ${event[it]}`);
  return el('li', {},
    el('time', { datetime: event.at }, time(event.at)),
    el(event.severity === 'note' ? 'span' : 'b', {}, [event.display_text ?? event.text, ...details].join('; ')));
}

/** @param {Picture} picture */
async function items(picture) {
  const { seen_by: self, cluster: { members } } = picture;
  const own = root(members.find((it) => it.name === self));
  const asked = members.filter((it) => it.name === self || isAtMember(picture));
  const failures = await Promise.all(asked.map((it) => read(it.name, agentOf(picture, it.name))));
  const unlisted = (logs.get(self)?.unreachable ?? []).filter((name) => members.every((it) => it.name !== name));
  const byId = new Map([...logs.values()].flatMap((it) => it.events).map((it) => [it.id, it]));
  const events = [...byId.values()].sort((a, b) => Date.parse(a.at) - Date.parse(b.at)).slice(-SHOWN).reverse();
  const notes = [
    own && asked.length < members.length && el('span', {}, `At this address, the page can reach only ${self}. For all members, open `, pageLink(own)),
    ...failures,
    ...unlisted.map(unreachable),
    events.length === 0 && 'No events.',
    [...logs.values()].some((it) => it.requesters_hidden) && 'To see who sent a request, run matriarch events on a member.',
  ];
  return [...notes.filter(Boolean).map((it) => el('li', { class: 'quiet' }, it)), ...events.map(item)];
}

/**
 * Keeps the list current while the page is visible.
 * @param {HTMLElement} list
 * @param {() => Picture | undefined} picture gives the newest one
 */
export async function followEvents(list, picture) {
  const current = document.hidden ? undefined : picture();
  if (current) {
    show(list, ...await items(current));
  }
  setTimeout(() => followEvents(list, picture), current ? REFRESH_MS : REFRESH_MS / 10);
}
