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

/** What each order asks and sends. */
const ORDERS = {
  switchover: (picture, { member }) => {
    const leader = picture.lease.holder;
    const names = candidates(picture);
    return {
      title: member ? `Let ${member} lead?` : 'Let another member lead?',
      text: `${leader} stops taking writes for a moment, and becomes a replica. Nothing is lost.`,
      fields: member ? [] : [choice('candidate', 'Who', names)],
      go: 'Switch over',
      call: (form) => ['POST', 'switchover', { leader, candidate: member ?? form.get('candidate') }],
    };
  },
  restart: (picture, { member, agent }) => ({
    title: `Restart the PostgreSQL of ${member}?`,
    text: member === picture.lease.holder
      ? 'It leads: clients are cut off, and nobody can write until it runs again.'
      : 'Its clients are cut off until it runs again. The leader is not concerned.',
    go: 'Restart',
    agent,
    call: () => ['POST', 'restart', {}],
  }),
  rebuild: (_, { member, agent }) => ({
    title: `Copy the data of ${member} anew?`,
    text: 'Its data directory is kept under another name and replaced by a copy from the leader, which may take long. Until then it cannot take over.',
    go: 'Copy anew',
    agent,
    call: () => ['POST', 'reinitialize', { details: true }],
  }),
  pause: () => ({
    title: 'Pause the cluster?',
    text: 'Nobody fails over in a pause, and the agents neither start nor stop PostgreSQL.',
    go: 'Pause',
    call: () => ['PATCH', 'config', { pause: true }],
  }),
  resume: () => ({
    title: 'End the pause?',
    text: 'The agents see to PostgreSQL again: what is down is started, and a lost leader is replaced.',
    go: 'End the pause',
    call: () => ['PATCH', 'config', { pause: null }],
  }),
  settings: (picture) => {
    const before = write(picture.settings);
    const version = picture.settings_version;
    return {
      title: 'Settings of the cluster',
      text: 'They count for all members. Nothing is changed before you have seen the difference.',
      wide: true,
      fields: [el('label', {}, 'Settings, as JSON',
        el('textarea', { name: 'settings', rows: 16, spellcheck: 'false', autocomplete: 'off' }, before))],
      go: 'Show the difference',
      review: (form) => {
        const after = write(JSON.parse(form.get('settings')));
        return after === before ? undefined : diff(before, after);
      },
      goAfterReview: 'Change the settings',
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

const encoded = (name, password) =>
  btoa(String.fromCharCode(...new TextEncoder().encode(`${name}:${password}`)));

function differences(lines) {
  return el('pre', { class: 'diff', tabindex: 0, 'aria-label': 'Difference' },
    lines.map(([sign, line]) =>
      el('span', { class: { '-': 'gone', '+': 'new' }[sign] ?? 'same' }, `${sign} ${line}\n`)));
}

/** Asks once more, and stays open until the order is done, refused or given up. */
function ask(order, base) {
  const trouble = el('p', { class: 'trouble', role: 'alert' });
  const extra = el('div');
  const go = el('button', { class: 'go', type: 'submit' }, order.go);
  const form = el('form', { method: 'dialog', class: order.wide ? 'wide' : undefined },
    el('h2', { id: 'dialog-title' }, order.title),
    el('p', {}, order.text),
    order.fields ?? [],
    extra,
    text('reason', 'Why? The log of the agents keeps it.', { maxlength: 300 }),
    trouble,
    el('p', { class: 'choice' },
      el('button', { type: 'button', value: 'no', 'data-close': true }, 'Leave it'),
      go));
  let reviewed;

  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    show(trouble);
    const data = new FormData(form);
    try {
      if (order.review && reviewed !== data.get('settings')) {
        const lines = order.review(data);
        show(extra, lines ? differences(lines) : el('p', {}, 'Nothing differs.'));
        reviewed = lines && data.get('settings');
        show(go, lines ? order.goAfterReview : order.go);
        return;
      }
      if (data.has('username')) {
        login = encoded(data.get('username'), data.get('password'));
      }
      go.disabled = true;
      show(go, 'Working …');
      const answer = await send(order.agent ?? base, order.call(data), data.get('reason'));
      if (answer.status < 300) {
        show(said, order.call(data)[1] === 'config' ? 'The settings have been changed.' : answer.text);
        dialog.close();
        return;
      }
      if (answer.status === 401) {
        login = undefined;
        show(extra, el('div', { class: 'login' },
          text('username', 'Name', { autocomplete: 'username', required: true }),
          text('password', 'Password', { type: 'password', autocomplete: 'current-password', required: true })));
        const [name, password] = extra.querySelectorAll('input');
        password.value = '';
        (data.has('username') ? password : name).focus();
        show(trouble, data.has('username') ? 'The name or the password is wrong.' : 'The agents want to know who you are.');
      } else {
        show(trouble, `${answer.text} (status ${answer.status})`);
      }
    } catch (failure) {
      show(trouble, failure instanceof SyntaxError
        ? `This is no JSON: ${failure.message}`
        : 'No answer. Look below at what has become of it before you order it again.');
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
      ask(ORDERS[button.dataset.order](picture(), button.dataset), base());
    }
  });
}
