// The good backups that the leader has found in the repository.
import { el } from './dom.js';
import { time } from './words.js';

/** @type {Record<string, string>} */
const TYPES = { full: 'full', diff: 'differential', incr: 'incremental' };

/**
 * @typedef {{ label: string, type: string, finished_at: string }} Backup
 * @typedef {{ role: string, backup?: { text?: string, recent?: Backup[] } }} Member
 */

/** @param {Backup} backup */
function row({ label, type, finished_at: finished }) {
  return el('tr', {},
    el('td', {}, el('time', { datetime: finished }, time(finished))),
    el('td', {}, TYPES[type] ?? type),
    el('td', {}, label));
}

/**
 * A new leader reports nothing until it has a standby and has read the repository.
 * @param {{ takes_backups?: boolean, cluster: { members: Member[] } }} picture
 */
export function backups({ takes_backups: takesBackups, cluster: { members } }) {
  const leader = members.find((it) => it.role.endsWith('leader'));
  const { text, recent = [] } = leader?.backup ?? {};
  if (!text && takesBackups === false) {
    return [el('p', { class: 'quiet' }, 'The agents of this cluster take no backups.')];
  }
  return [
    el('p', { class: 'backup' }, text ? `${text}.` : 'The backups are unknown until a leader has read the repository.'),
    recent.length > 0 && el('table', {},
      el('thead', {}, el('tr', {}, ['Finished', 'Type', 'Backup'].map((it) => el('th', { scope: 'col' }, it)))),
      el('tbody', {}, recent.map(row))),
    el('p', { class: 'quiet' }, 'For all backups and the times that can be restored, run: matriarch backup --list'),
  ];
}
