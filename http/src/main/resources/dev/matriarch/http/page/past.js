// How the lead passed from one to the other, phase by phase.
import { el } from './dom.js';
import { milliseconds, time } from './words.js';

const SHOWN = 4;

const KINDS = { 'fail-over': 'Failover', 'hand-over': 'Switchover', failover: 'Failover', switchover: 'Switchover' };

/** The name of each phase, as in DisplayText.java, and what it covers. */
const PHASES = {
  stopped: ['shutdown', 'the old leader stopped PostgreSQL'],
  suspected: ['detection', 'until the old leader was considered lost'],
  canvassed: ['pre-vote', 'until a majority confirmed that the leader was lost'],
  waited: ['wait', 'for the old lease to expire, or for better candidates'],
  fenced: ['fencing', 'until a majority had promised its vote'],
  chosen: ['election', 'until a majority had recorded the new leader'],
  promoted: ['promotion', 'until PostgreSQL accepted writes'],
  attached: ['first replica', 'until the first replica was streaming'],
};

function bar(phases) {
  return el('div', { class: 'phases', 'aria-hidden': 'true' },
    phases.map(([name, took]) => el('span', { class: name, grow: Math.max(took, 1) })));
}

function legend(phases) {
  return el('ol', { class: 'legend' },
    phases.map(([name, took]) =>
      el('li', { class: name },
        el('b', {}, `${PHASES[name]?.[0] ?? name} ${milliseconds(took)}`), ' ',
        el('span', {}, PHASES[name]?.[1] ?? ''))));
}

function one(it, isNewest) {
  const phases = Object.entries(it.phases_ms ?? {});
  const took = it.until_writable_ms;
  return el('article', { id: `term-${it.term}`, class: 'failover' },
    el('h3', {}, `${it.from} → ${it.to}`,
      it.at && el('time', { datetime: it.at }, time(it.at))),
    el('p', {},
      it.kind in KINDS && `${KINDS[it.kind_text ?? it.kind]} · `,
      took !== undefined && el('strong', {}, `took ${milliseconds(took)}`),
      took !== undefined && ' · ', it.cause_text),
    phases.length > 0 && bar(phases),
    phases.length > 0 && (isNewest
      ? legend(phases)
      : el('details', {}, el('summary', {}, 'Phases'), legend(phases))));
}

export function failovers(picture) {
  const all = [...picture.failovers].reverse();
  return all.length === 0
    ? [el('p', { class: 'quiet' }, 'No failover or switchover has occurred.')]
    : all.slice(0, SHOWN).map((it, index) => one(it, index === 0));
}

/** What somebody who has just been woken wants to know first. */
export function recent(picture) {
  const last = picture.failovers.at(-1);
  const isRecent = last?.at && Date.now() - new Date(last.at) < 15 * 60 * 1000;
  if (!isRecent || last.to !== picture.lease.holder) {
    return undefined;
  }
  const after = last.until_writable_ms === undefined ? '' : ` in ${milliseconds(last.until_writable_ms)}`;
  return `Last change of leader: at ${time(last.at)}, ${last.to} took over from ${last.from}${after}: ${last.cause_text}.`;
}
