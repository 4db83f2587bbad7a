// Reads the event logs of all members, and shows them as one list.
import { el, show } from './dom.js';
import { root } from './live.js';
import { time } from './words.js';

const SHOWN = 40;
const REFRESH_MS = 3000;

/**
 * @typedef {Record<string, string>} Entry
 * @typedef {{ events: Entry[], unreachable: string[], requesters_hidden: boolean }} Log
 * @typedef {{ seen_by: string, cluster: { members: { name: string }[] } }} Picture
 */

/**
 * The last log of each member, which stays visible while the member is down.
 * @type {Map<string, Log>}
 */
const logs = new Map();

/**
 * @param {string} name
 * @param {string | undefined} base
 * @returns {Promise<string | undefined>} why the log could not be read
 */
async function read(name, base) {
  try {
    const response = await fetch(new URL(`event-log?limit=${SHOWN}`, base),
      { credentials: 'include', signal: AbortSignal.timeout(REFRESH_MS) });
    const log = await response.json();
    if (!log.events) {
      return `${name} runs Patroni, which records no events.`;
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

/**
 * @param {Picture} picture
 * @param {string} base
 */
async function items({ seen_by: self, cluster: { members } }, base) {
  const failures = await Promise.all(members.map((it) => read(it.name, it.name === self ? base : root(it))));
  const unlisted = (logs.get(self)?.unreachable ?? []).filter((name) => members.every((it) => it.name !== name));
  const byId = new Map([...logs.values()].flatMap((it) => it.events).map((it) => [it.id, it]));
  const events = [...byId.values()].sort((a, b) => Date.parse(a.at) - Date.parse(b.at)).slice(-SHOWN).reverse();
  const notes = [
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
 * @param {() => string} base gives the API of the agent that sent it
 */
export async function followEvents(list, picture, base) {
  const current = document.hidden ? undefined : picture();
  if (current) {
    show(list, ...await items(current, base()));
  }
  setTimeout(() => followEvents(list, picture, base), current ? REFRESH_MS : REFRESH_MS / 10);
}
