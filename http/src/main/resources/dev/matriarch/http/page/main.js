// Puts the newest picture of the cluster on the page.
import { logOut, root } from './agents.js';
import { backups } from './backups.js';
import { el, pageLink, show } from './dom.js';
import { followEvents } from './events.js';
import { Live } from './live.js';
import { members } from './members.js';
import { candidates, isStopped, listen, secureAgent, showMessage } from './orders.js';
import { failovers, recent } from './past.js';
import { time } from './words.js';

const at = (id) => document.getElementById(id);
const MARKS = { well: '✓', note: '✓', warning: '!', alarm: '✕' };

function wellbeing(picture) {
  const { weight, headline, concerns } = picture.wellbeing;
  const forecast = !isStopped(picture) && picture.cluster.if_leader_lost;
  return [
    el('p', { class: `mark ${weight}`, 'aria-hidden': 'true' }, MARKS[weight]),
    el('div', {},
      el('h1', {}, headline),
      concerns.length > 0 && el('ul', { class: 'concerns' },
        concerns.map((it) =>
          el('li', { class: it.weight }, el('b', {}, `${it.text}.`), ' ', it.advice ?? '', ' ',
            it.code && el('small', {}, it.since ? `(${it.code}, since ${time(it.since)})` : `(${it.code})`)))),
      forecast && concerns.every((it) => it.text !== forecast.text) && el('p', { class: 'forecast' }, `${forecast.text}.`),
      recent(picture) && el('p', { class: 'forecast' }, recent(picture))),
  ];
}

function facts(picture) {
  const { synchronous, lease, cluster } = picture;
  return [
    el('p', {}, synchronous?.copies > 1
      ? `Each commit is stored on ${synchronous.copies} of ${synchronous.members.join(', ')} before it is acknowledged.`
      : 'There is no synchronous standby.'),
    el('p', {}, `Cluster ${cluster.scope} (ttl ${lease.ttl_ms / 1000} s) as seen by ${picture.seen_by}. Matriarch ${picture.version}.`),
  ];
}

function button(order, text) {
  return el('button', { type: 'button', id: order, 'data-order': order }, text);
}

function switchover(picture) {
  const why = picture.lease.holder ? 'no eligible standby is streaming' : 'there is no leader';
  return candidates(picture).length > 0
    ? button('switchover', 'Switch over …')
    : el('span', { class: 'quiet' }, `A switchover is not possible: ${why}.`);
}

function draw(picture) {
  // A login from before the agent had TLS must no longer be sent without it.
  if (secureAgent(picture)) {
    logOut();
  }
  const { cluster, wellbeing: { weight, headline } } = picture;
  document.title = `${MARKS[weight]} ${cluster.scope}: ${headline}`;
  document.body.dataset.weight = weight;
  show(at('cluster'), cluster.scope);
  show(at('source'), `live from ${picture.seen_by}`);
  show(at('wellbeing'), ...wellbeing(picture));
  show(at('orders'),
    !isStopped(picture) && [switchover(picture), cluster.pause ? button('resume', 'Resume …') : button('pause', 'Pause …')],
    (picture.settings || picture.tls === 'required') && button('settings', 'Configuration …'));
  showMessage(live);
  show(at('members'), ...members(picture));
  show(at('backups'), ...backups(picture));
  show(at('failovers'), ...failovers(picture));
  show(at('facts'), ...facts(picture));
}

/** For a page that cannot go over to them by itself, such as one behind a tunnel. */
function otherPages(picture) {
  const others = (picture?.cluster.members ?? []).filter((it) => it.name !== picture.seen_by && root(it));
  return others.length > 0 && el('ul', {}, others.map((it) => el('li', {}, `Web UI of ${it.name}: `, pageLink(root(it)))));
}

function drawUnknown(failed, known, silent = 'the agent') {
  const headline = known > 1 && failed >= known ? 'State unknown: no agent responds' : `State unknown: ${silent} does not respond`;
  document.title = `? ${headline}`;
  document.body.dataset.weight = 'unknown';
  show(at('source'), failed >= known ? 'disconnected' : failed > 0 ? 'connecting to another member …' : `waiting for ${silent} …`);
  show(at('wellbeing'),
    el('p', { class: 'mark alarm', 'aria-hidden': 'true' }, '?'),
    el('div', {},
      el('h1', {}, headline),
      el('p', {}, 'The information below is out of date. Check the network connection to the members, and their matriarch services or containers.'),
      failed >= known && otherPages(live.picture)));
  showMessage(live);
}

const live = new Live(draw, drawUnknown);

listen(live);
followEvents(at('happened'), () => live.picture);
