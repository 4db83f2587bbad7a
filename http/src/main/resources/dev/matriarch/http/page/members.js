// The members as a picture: the leader above, the others at its lines.
import { el } from './dom.js';
import { candidates, isStopped } from './orders.js';
import { bytes, role, time } from './words.js';

function behind(lag) {
  if (typeof lag !== 'number') {
    return 'lag unknown';
  }
  return lag === 0 ? 'no lag' : `lag ${bytes(lag)}`;
}

function lag(member, link) {
  return member.progress ? undefined : { streaming: behind(member.receive_lag), indirect: behind(member.replay_lag) }[link];
}

function disks(all = []) {
  const isSame = (a, b) => a.free_bytes === b.free_bytes && a.size_bytes === b.size_bytes;
  return all.filter((disk) => all.find((it) => isSame(it, disk)) === disk).map((disk) => {
    const name = all.filter((it) => isSame(it, disk)).map((it) => it.volume.replace(/^wal$/, 'WAL')).join(', ');
    const percent = Math.ceil(100 - 100 * disk.free_bytes / disk.size_bytes);
    return el('div', { class: 'disk' },
      el('p', {}, `Disk (${name}): ${percent}% used, ${bytes(disk.free_bytes)} free`),
      el('p', { class: 'usage', 'aria-hidden': 'true' }, el('span', { grow: percent }), el('span', { grow: 100 - percent })));
  });
}

function progress(member) {
  const { from, backup, because, percent, copied_bytes: copied, total_bytes: total } = member.progress;
  const { remaining_seconds: seconds, replaying_wal: replays } = member.progress;
  const left = seconds ? `, about ${seconds < 60 ? `${seconds} s` : `${Math.ceil(seconds / 60)} min`} left` : '';
  return el('div', { class: 'progress' },
    el('p', {}, `${member.state} from ${backup ? `backup ${backup}` : from}: ${because}`),
    el('progress', { max: 100, value: percent, 'aria-label': `${member.state} of ${member.name}` }),
    total && el('p', { class: 'quiet' },
      `${replays ? 'replaying WAL, ' : ''}${bytes(copied)} of ${bytes(total)}, ${percent} %${left}`));
}

function why(summary, verdict) {
  return el('details', {}, el('summary', {}, summary), el('p', {}, verdict.because));
}

function reasons(member, picture) {
  const { candidate, synchronous, source } = picture.explain.find((it) => it.name === member.name) ?? {};
  const mayBeSynchronous = picture.synchronous?.mode !== 'off';
  return candidate && member.host && member.state !== 'not heard' && el('div', { class: 'why' },
    why(candidate.holds ? 'Failover candidate' : 'Not a failover candidate', candidate),
    mayBeSynchronous && !synchronous.holds && why('Not synchronous', synchronous),
    source && why('WAL source', source));
}

function facts(member) {
  const tags = Object.entries(member.tags ?? {}).map(([key, value]) => `${key}: ${value}`);
  const replay = member.replay_lag;
  return el('ul', { class: 'facts' },
    member.host && el('li', {}, `${member.host.includes(':') ? `[${member.host}]` : member.host}:${member.port}`),
    member.site && el('li', {}, `site ${member.site}`),
    member.timeline && el('li', {}, `timeline ${member.timeline}`),
    member.since && el('li', {}, `last seen ${time(member.since)}`),
    typeof replay === 'number' && replay > 0 && el('li', {}, `replay lag ${bytes(replay)}`),
    tags.map((it) => el('li', {}, it)));
}

function pending(member) {
  const changes = Object.entries(member.pending_restart_reason ?? {});
  return el('p', { class: 'notice' },
    'Pending restart',
    changes.length > 0 && ': ',
    changes.map(([name, it]) => `${name} ${it.old_value} → ${it.new_value}`).join(', '));
}

function button(order, member, text, hint) {
  return el('button', {
    type: 'button', id: `${order}-${member.name}`, 'data-order': order, 'data-member': member.name, 'aria-label': hint,
  }, text);
}

function orders(member, couldLead) {
  if (!member.host || member.state === 'not heard') {
    return undefined;
  }
  const { name } = member;
  return el('p', { class: 'orders' },
    couldLead && button('switchover', member, 'Switch over …', `Switch over to ${name}`),
    button('restart', member, 'Restart …', `Restart PostgreSQL on ${name}`),
    !member.role.endsWith('leader') && button('rebuild', member, 'Reinitialize …', `Reinitialize ${name}`));
}

/** The member that it streams from, unless that is the leader or the streams form a cycle. */
function parent(member, all) {
  const upstream = (child) => all.find((it) => it.name === child?.upstream && !it.role.endsWith('leader'));
  const top = all.reduce((it) => upstream(it), member);
  return top ? undefined : upstream(member);
}

function card(member, picture) {
  const all = picture.cluster.members;
  const children = all.filter((it) => parent(it, all) === member);
  const leads = member.role.endsWith('leader');
  const { weight, state, link } = picture.wellbeing.members[member.name];
  const waits = link === 'streaming' && ['sync_standby', 'quorum_standby'].includes(member.role);
  return el('article', {
    id: `member-${member.name}`,
    class: ['member', weight, leads ? 'leads' : link, waits && 'waits'].filter(Boolean).join(' '),
    'aria-label': member.name,
    tabindex: -1,
  },
  !leads && el('p', { class: 'wire' }, el('span', {}, [state, lag(member, link)].filter(Boolean).join(' · '))),
  el('div', { class: 'card' },
    el('header', {},
      el('h3', {}, member.name, ['warning', 'alarm'].includes(weight) && el('span', { class: 'flag' }, weight)),
      el('p', { class: 'role' }, leads ? `${role(member)} · ${state}` : role(member))),
    member.progress && progress(member),
    member.pending_restart && pending(member),
    facts(member),
    disks(picture.disks?.[member.name]),
    !leads && !isStopped(picture) && reasons(member, picture),
    !isStopped(picture) && orders(member, candidates(picture).includes(member.name))),
  children.length > 0 && el('div', { class: 'below' }, children.map((it) => card(it, picture))));
}

export function members(picture) {
  const all = picture.cluster.members;
  const leader = all.find((it) => it.role.endsWith('leader'));
  const others = all.filter((it) => it !== leader && !parent(it, all));
  return [
    el('div', { class: 'top' },
      leader
        ? card(leader, picture)
        : el('article', { id: 'nobody', class: 'member nobody' }, el('div', { class: 'card' }, el('h3', {}, 'No leader')))),
    others.length > 0 && el('div', { class: 'below' }, others.map((it) => card(it, picture))),
  ];
}
