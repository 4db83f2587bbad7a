// Puts the newest picture of the cluster on the page.
import { el, show } from './dom.js';
import { followEvents } from './events.js';
import { Live } from './live.js';
import { members } from './members.js';
import { candidates, listen } from './orders.js';
import { failovers, recent } from './past.js';
import { time } from './words.js';

const at = (id) => document.getElementById(id);
const MARKS = { well: '✓', note: '✓', warning: '!', alarm: '✕' };
let newest;

function wellbeing(picture) {
  const { weight, headline, concerns } = picture.wellbeing;
  const forecast = picture.cluster.if_leader_lost;
  const backup = picture.cluster.members.find((it) => it.role === 'leader')?.backup?.text;
  return [
    el('p', { class: `mark ${weight}`, 'aria-hidden': 'true' }, MARKS[weight]),
    el('div', {},
      el('h1', {}, headline),
      recent(picture) && el('p', {}, recent(picture)),
      forecast && el('p', { class: forecast.successor ? 'forecast' : 'forecast nobody' }, `${forecast.text}.`),
      backup && el('p', { class: 'backup' }, `${backup}.`),
      concerns.some((it) => it.text !== forecast?.text) && el('ul', { class: 'concerns' },
        concerns.filter((it) => it.text !== forecast?.text).map((it) =>
          el('li', { class: it.weight }, el('b', {}, `${it.text}.`), ' ', it.advice ?? '', ' ',
            it.code && el('small', {}, it.since ? `(${it.code}, since ${time(it.since)})` : `(${it.code})`))))),
  ];
}

function facts(picture) {
  const { synchronous, lease, cluster } = picture;
  const waits = synchronous?.copies > 1
    ? `each commit is stored on ${synchronous.copies} of ${synchronous.members.join(', ')} before it is acknowledged`
    : 'there is no synchronous standby';
  return [
    el('p', {}, `Term ${picture.term ?? 0}${picture.timeline ? `, timeline ${picture.timeline}` : ''}; ${waits}.`),
    el('p', {}, lease.holder
      ? `${lease.holder} holds the leader lease (ttl ${lease.ttl_ms / 1000} s) and renews it continuously.`
      : 'No member holds the leader lease.'),
    el('p', {}, `Matriarch ${picture.version}. Cluster ${cluster.scope} as seen by ${picture.seen_by}.`),
  ];
}

function button(order, text) {
  return el('button', { type: 'button', 'data-order': order }, text);
}

function switchover(picture) {
  const why = picture.lease.holder ? 'no eligible standby is streaming' : 'there is no leader';
  return candidates(picture).length > 0
    ? button('switchover', 'Switch over …')
    : el('span', { class: 'quiet' }, `A switchover is not possible: ${why}.`);
}

function draw(picture) {
  newest = picture;
  const { cluster, wellbeing: { weight, headline } } = picture;
  document.title = `${MARKS[weight]} ${cluster.scope}: ${headline}`;
  document.body.dataset.weight = weight;
  show(at('cluster'), cluster.scope);
  show(at('source'), `live from ${picture.seen_by}`);
  at('source').className = 'source live';
  show(at('wellbeing'), ...wellbeing(picture));
  show(at('orders'),
    switchover(picture),
    cluster.pause ? button('resume', 'Resume …') : button('pause', 'Pause …'),
    (picture.settings || picture.tls === 'required') && button('settings', 'Configuration …'));
  show(at('members'), ...members(picture));
  show(at('failovers'), ...failovers(picture));
  show(at('facts'), ...facts(picture));
}

const live = new Live(draw, (failed, known) => {
  at('source').className = 'source lost';
  show(at('source'), failed < known ? 'connecting to another member …' : 'disconnected');
  if (failed >= known) {
    document.body.dataset.weight = 'alarm';
    show(at('wellbeing'),
      el('p', { class: 'mark alarm', 'aria-hidden': 'true' }, '?'),
      el('div', {},
        el('h1', {}, 'No member is reachable'),
        el('p', {}, 'The information below is out of date. Check the network connection to the members, and their matriarch services or containers.')));
  }
});

listen(() => newest, () => live.base);
followEvents(at('happened'), () => newest, () => live.base);
