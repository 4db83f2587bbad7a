// The members as a picture: the leader above, the others at its lines.
import { el } from './dom.js';
import { root } from './live.js';
import { candidates } from './orders.js';
import { bytes, role, time } from './words.js';

function behind(lag) {
  if (typeof lag !== 'number') {
    return 'lag unknown';
  }
  return lag === 0 ? 'no lag' : `lag ${bytes(lag)}`;
}

/** What runs from the leader to a member. */
function line(member, waits) {
  if (member.state === 'not heard') {
    return { kind: 'broken', text: 'unreachable' };
  }
  if (!member.host) {
    return { kind: 'vote', text: 'votes only' };
  }
  if (member.progress) {
    return { kind: 'copy', text: member.state };
  }
  if (member.state === 'waiting' || (member.tags?.nostream && member.state === 'in archive recovery')) {
    return { kind: 'copy', text: `${member.state} · ${behind(member.replay_lag)}` };
  }
  if (member.state !== 'streaming') {
    return { kind: 'broken', text: member.state };
  }
  return waits
    ? { kind: 'waits', text: `synchronous · ${behind(member.receive_lag)}` }
    : { kind: 'streams', text: behind(member.receive_lag) };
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

function why(question, verdict) {
  return el('div', {},
    el('dt', { class: verdict.holds ? 'yes' : 'no' }, question),
    el('dd', {}, verdict.because.replace(/^it (is the leader|leads); /, '')));
}

function reasons(member, explained) {
  if (!explained) {
    return undefined;
  }
  const { leader, candidate, synchronous, source } = explained;
  return el('dl', { class: 'why' },
    member.role.endsWith('leader')
      ? why('Leader', leader)
      : why(candidate.holds ? 'Failover candidate' : 'Not a failover candidate', candidate),
    !member.role.endsWith('leader') && member.host &&
      why(synchronous.holds ? 'Synchronous' : 'Not synchronous', synchronous),
    source && why('WAL source', source),
    member.role.endsWith('leader') && why('Replication', { holds: true, because: synchronous.because }));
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
    type: 'button', 'data-order': order, 'data-member': member.name, 'data-agent': root(member), 'aria-label': hint,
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
  const explained = picture.explain.find((it) => it.name === member.name);
  const leads = member.role.endsWith('leader');
  const wire = line(member, ['sync_standby', 'quorum_standby'].includes(member.role));
  return el('article', {
    id: `member-${member.name}`,
    class: leads ? 'member leads' : `member ${wire.kind}`,
    'aria-label': member.name,
  },
  !leads && el('p', { class: 'wire' }, el('span', {}, wire.text)),
  el('div', { class: 'card' },
    el('header', {},
      el('h3', {}, member.name),
      el('p', { class: 'role' }, role(member))),
    leads && member.state !== 'running' && el('p', { class: 'notice' }, `PostgreSQL state: ${member.state}`),
    member.trouble && el('p', { class: 'notice' }, member.trouble),
    member.rehearsal_failure && el('p', { class: 'notice' }, `This standby ${member.rehearsal_failure}`),
    ...(member.problems ?? []).map((problem) => el('p', { class: 'notice' }, `This member ${problem}`)),
    member.progress && progress(member),
    member.pending_restart && pending(member),
    facts(member),
    reasons(member, explained),
    orders(member, candidates(picture).includes(member.name))),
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
