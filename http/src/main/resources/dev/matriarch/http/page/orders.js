// Orders: each is asked about once more, with its reason, and the agents log who gave it and why.
import { diff } from './diff.js';
import { el, show } from './dom.js';

const dialog = document.getElementById('dialog');
const said = document.getElementById('said');

/** For as long as the page is open, and nowhere else. */
let login;

/** Keys in order at each depth, so that equal settings have equal texts. */
function sorted(value) {
  return value && typeof value === 'object' && !Array.isArray(value)
    ? Object.fromEntries(Object.keys(value).sort().map((key) => [key, sorted(value[key])]))
    : value;
}

const write = (settings) => JSON.stringify(sorted(settings), null, 2);

/** Not by `explain` alone: that assumes the loss of the leader, whose agent votes in a switchover. */
export function candidates(picture) {
  const couldBeElected = (name) => picture.explain.some((it) => it.name === name && it.candidate.holds);
  const mayLead = (tags = {}) => !tags.nofailover && !(tags.failover_priority <= 0);
  return picture.cluster.members
    .filter((it) => picture.lease.holder && (couldBeElected(it.name) || (it.state === 'streaming' && mayLead(it.tags))))
    .map((it) => it.name);
}

export const isStopped = (picture) => picture.wellbeing.concerns.some((it) => it.code === 'cluster_stopped');

/** What each order asks and sends. */
const ORDERS = {
  switchover: (picture, { member }) => {
    const leader = picture.lease.holder;
    const names = candidates(picture);
    return {
      title: member ? `Switch over to ${member}?` : 'Switch over to another member?',
      text: `${leader} becomes a replica. Writes are interrupted briefly.`,
      warnings: (base) => losses(picture.cluster.members.find((it) => it.name === leader)?.api_url ?? base),
      fields: member ? [] : [choice('candidate', 'New leader', names)],
      go: 'Switch over',
      call: (form) => ['POST', 'switchover', { leader, candidate: member ?? form.get('candidate') }],
    };
  },
  restart: (picture, { member, agent }) => ({
    title: `Restart PostgreSQL on ${member}?`,
    text: member === picture.lease.holder
      ? 'This member is the leader. Its clients are disconnected, and the cluster accepts no writes until PostgreSQL is running again.'
      : 'Clients of this member are disconnected until PostgreSQL is running again. The leader keeps running.',
    go: 'Restart',
    agent,
    call: () => ['POST', 'restart', {}],
  }),
  rebuild: (_, { member, agent }) => ({
    title: `Reinitialize ${member}?`,
    text: 'The data directory is renamed and kept, and a new one is cloned from the leader. This can take a long time. The member cannot be promoted until the clone is complete.',
    go: 'Reinitialize',
    agent,
    call: () => ['POST', 'reinitialize', { details: true }],
  }),
  pause: () => ({
    title: 'Pause the cluster?',
    text: 'Pausing (maintenance mode) disables automatic failover. The agents neither start nor stop PostgreSQL.',
    go: 'Pause',
    call: () => ['PATCH', 'config', { pause: true }],
  }),
  resume: () => ({
    title: 'Resume the cluster?',
    text: 'Automatic failover is enabled again, and the agents start any PostgreSQL server that is stopped.',
    go: 'Resume',
    call: () => ['PATCH', 'config', { pause: null }],
  }),
  settings: (picture) => {
    if (!picture.settings) {
      return {
        title: 'Dynamic configuration',
        text: 'This cluster shows its configuration only after a login.',
        go: 'Show',
        call: () => ['GET', 'config', undefined, { format: 'versioned' }],
        next: (answer) => ORDERS.settings(JSON.parse(answer)),
      };
    }
    const before = write(picture.settings);
    const version = picture.settings_version;
    return {
      title: 'Dynamic configuration',
      text: 'These settings apply to all members. You can review the changes before they are applied.',
      wide: true,
      fields: [el('label', {}, 'Configuration (JSON)',
        el('textarea', { name: 'settings', rows: 16, spellcheck: 'false', autocomplete: 'off' }, before))],
      go: 'Review changes',
      review: (form) => {
        const after = write(JSON.parse(form.get('settings')));
        return after === before ? undefined : diff(before, after);
      },
      goAfterReview: 'Apply changes',
      call: (form) => ['PUT', 'config', JSON.parse(form.get('settings')), { expected: version }],
    };
  },
};

function choice(name, label, values) {
  return el('label', {}, label,
    el('select', { name }, values.map((it) => el('option', { value: it }, it))));
}

function text(name, label, more = {}) {
  return el('label', {}, label, el('input', { name, autocomplete: 'off', ...more }));
}

async function send(base, [method, path, body, query = {}], reason) {
  const url = new URL(path, base);
  Object.entries({ ...query, ...(reason && { reason }) }).forEach(([key, value]) => url.searchParams.set(key, value));
  const headers = { 'Content-Type': 'application/json', 'X-Matriarch-Page': '1' };
  if (login) {
    headers.Authorization = `Basic ${login}`;
  }
  const response = await fetch(url, { method, headers, body: JSON.stringify(body), credentials: 'include' });
  return { status: response.status, text: await response.text() };
}

/** What a switchover would discard. Without a login nothing is known yet, and the order asks for one. */
async function losses(leader) {
  const answer = await send(leader, ['POST', 'check-switchover', {}]).catch(() => undefined);
  if (answer?.status === 200) {
    return JSON.parse(answer.text).warnings;
  }
  return answer?.status === 401 ? [] : ['Could not check the leader for unlogged tables and index builds, which a switchover discards.'];
}

const encoded = (name, password) =>
  btoa(String.fromCharCode(...new TextEncoder().encode(`${name}:${password}`)));

function differences(lines) {
  return el('pre', { class: 'diff', tabindex: 0, 'aria-label': 'Changes' },
    lines.map(([sign, line]) =>
      el('span', { class: { '-': 'gone', '+': 'new' }[sign] ?? 'same' }, `${sign} ${line}\n`)));
}

/** The address of this page with TLS, if it was loaded without and the agent accepts TLS. */
function securePage(picture) {
  if (location.protocol === 'https:' || !picture.tls || picture.tls === 'none') {
    return undefined;
  }
  const own = picture.cluster.members.find((it) => it.name === picture.seen_by);
  return new URL('/ui/', (own?.api_url ?? location.href).replace(/^http:/, 'https:')).href;
}

/** Asks once more, and stays open until the order is done, refused or given up. */
function ask(order, base, picture) {
  const trouble = el('p', { class: 'trouble', role: 'alert' });
  const extra = el('div');
  const go = el('button', { class: 'go', type: 'submit' }, order.go);
  const form = el('form', { method: 'dialog', class: order.wide ? 'wide' : undefined },
    el('h2', { id: 'dialog-title' }, order.title),
    el('p', {}, order.text),
    order.fields ?? [],
    extra,
    text('reason', 'Reason (optional, written to the agent’s log)', { maxlength: 300 }),
    trouble,
    el('p', { class: 'choice' },
      el('button', { type: 'button', value: 'no', 'data-close': true }, 'Cancel'),
      go));
  let reviewed;
  let warned = false;

  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    show(trouble);
    const data = new FormData(form);
    try {
      if (order.review && reviewed !== data.get('settings')) {
        const lines = order.review(data);
        show(extra, lines ? differences(lines) : el('p', {}, 'No changes.'));
        reviewed = lines && data.get('settings');
        show(go, lines ? order.goAfterReview : order.go);
        return;
      }
      if (data.has('username')) {
        login = encoded(data.get('username'), data.get('password'));
      }
      go.disabled = true;
      show(go, 'Working …');
      const warnings = order.warnings && !warned ? await order.warnings(base) : [];
      if (warnings.length > 0) {
        warned = true;
        show(trouble, warnings.join(' '));
        go.disabled = false;
        show(go, `${order.go} anyway`);
        return;
      }
      const answer = await send(order.agent ?? base, order.call(data), data.get('reason'));
      if (answer.status < 300 && order.next) {
        ask(order.next(answer.text), base, picture);
        return;
      }
      if (answer.status < 300) {
        show(said, order.call(data)[1] === 'config' ? 'The configuration was changed.' : answer.text);
        dialog.close();
        return;
      }
      const secure = securePage(picture);
      if (secure && (answer.status === 401 || picture.tls === 'required')) {
        show(trouble, 'A login requires TLS. Import the cluster’s ca.crt into the browser, and continue at ', el('a', { href: secure }, secure));
      } else if (answer.status === 401) {
        login = undefined;
        show(extra, el('div', { class: 'login' },
          text('username', 'User name', { autocomplete: 'username', required: true }),
          text('password', 'Password', { type: 'password', autocomplete: 'current-password', required: true })));
        const [name, password] = extra.querySelectorAll('input');
        password.value = '';
        (data.has('username') ? password : name).focus();
        show(trouble, data.has('username') ? 'Incorrect user name or password.' : 'Authentication is required.');
      } else {
        show(trouble, answer.text);
      }
    } catch (failure) {
      show(trouble, failure instanceof SyntaxError
        ? `The configuration is not valid JSON: ${failure.message}`
        : 'The agent did not respond, so the outcome is unknown. Check the cluster state before you try again.');
    }
    go.disabled = false;
    show(go, reviewed ? order.goAfterReview : order.go);
  });
  dialog.replaceChildren(form);
  dialog.showModal();
}

/**
 * Listens for clicks on orders.
 *
 * @param picture gives the newest one
 * @param base gives the API of the agent that answers
 */
export function listen(picture, base) {
  document.addEventListener('click', (event) => {
    const button = event.target.closest('button');
    if (button?.dataset.close !== undefined) {
      dialog.close();
    } else if (button?.dataset.order) {
      ask(ORDERS[button.dataset.order](picture(), button.dataset), base(), picture());
    }
  });
}
