// Orders: each is asked about once more, with its reason, and the agents log who gave it and why.
import { agentOf, basic, logIn, logOut, root, send } from './agents.js';
import { changed, diff, merged, write } from './diff.js';
import { el, focusOf, pageLink, show } from './dom.js';
import { followSwitchover } from './switchover.js';

const MESSAGE_MS = 30_000;
const REACH_MS = 5000;
const READ_SETTINGS = ['GET', 'config', undefined, { format: 'versioned' }];

const dialog = document.getElementById('dialog');
const said = document.getElementById('said');

/** The result of the last order, and whether a state of the cluster still agrees with it. */
let message;

/** Not by `explain` alone: that assumes the loss of the leader, whose agent votes in a switchover. */
export function candidates(picture) {
  const couldBeElected = (name) => picture.explain.some((it) => it.name === name && it.candidate.holds);
  const mayLead = (tags = {}) => !tags.nofailover && !(tags.failover_priority <= 0);
  return picture.cluster.members
    .filter((it) => picture.lease.holder && (couldBeElected(it.name) || (it.state === 'streaming' && mayLead(it.tags))))
    .map((it) => it.name);
}

export const isStopped = (picture) => picture.wellbeing.concerns.some((it) => it.code === 'cluster_stopped');

/** What each order asks and sends. It goes to the agent of `member`, or else to the one that serves the picture. */
const ORDERS = {
  switchover: (picture, { member }) => {
    const leader = picture.lease.holder;
    const names = candidates(picture);
    return {
      title: member ? `Switch over to ${member}?` : 'Switch over to another member?',
      text: `${leader} becomes a replica. Writes are interrupted briefly.`,
      warnings: (authorization) => losses(agentOf(picture, leader), authorization),
      fields: member ? [] : [choice('candidate', 'New leader', names)],
      go: 'Switch over',
      call: (form) => ['POST', 'switchover', { leader, candidate: member ?? form.get('candidate') }],
      nextLeader: (form) => member ?? form.get('candidate'),
      follow: (live, answer, onProgress) => followSwitchover(live, leader, answer, onProgress),
    };
  },
  restart: (picture, { member }) => ({
    title: `Restart PostgreSQL on ${member}?`,
    text: member === picture.lease.holder
      ? 'This member is the leader. Its clients are disconnected, and the cluster accepts no writes until PostgreSQL is running again.'
      : 'Clients of this member are disconnected until PostgreSQL is running again. The leader keeps running.',
    go: 'Restart',
    member,
    // The leader names no role, because it has none while its PostgreSQL is down.
    call: () => ['POST', 'restart', member === picture.lease.holder ? {} : { role: 'replica' }],
  }),
  rebuild: (_, { member }) => ({
    title: `Reinitialize ${member}?`,
    text: 'The data directory is renamed and kept, and a new one is cloned from the leader. This can take a long time. The member cannot be promoted until the clone is complete.',
    go: 'Reinitialize',
    member,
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
        call: () => READ_SETTINGS,
        next: (answer) => ORDERS.settings(JSON.parse(answer)),
      };
    }
    let { settings, settings_version: version } = picture;
    const field = el('textarea', { rows: 16, spellcheck: 'false', autocomplete: 'off' }, write(settings));
    const edited = () => JSON.parse(field.value);
    return {
      title: 'Dynamic configuration',
      text: 'These settings apply to all members. You can review the changes before they are applied.',
      wide: true,
      fields: [el('label', {}, 'Configuration (JSON)', field)],
      go: 'Review changes',
      review: () => changed(diff(write(settings), write(edited()))),
      goAfterReview: 'Apply changes',
      call: () => ['PUT', 'config', edited(), { expected: version }],
      // Moves the edit onto a newer configuration, if there is one, and returns the keys that both have changed.
      rebase: (current) => {
        if (current.settings_version === version) {
          return undefined;
        }
        const conflicts = [];
        field.value = write(merged(settings, edited(), current.settings, (path) => conflicts.push(path.join('.'))));
        ({ settings, settings_version: version } = current);
        return conflicts;
      },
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

/** What a switchover would discard. Without a login nothing is known yet, and the order asks for one. */
async function losses(leader, authorization) {
  const answer = await send(leader, ['POST', 'check-switchover', {}], { authorization }).catch(() => undefined);
  if (answer?.status === 200) {
    return JSON.parse(answer.text).warnings;
  }
  return answer?.status === 401 ? [] : ['Could not check the leader for unlogged tables and index builds, which a switchover discards.'];
}

/** A failed request does not tell whether it has arrived, so a harmless one goes first. */
const reaches = (agent) =>
  send(agent, ['GET', 'liveness'], { timeoutMs: REACH_MS, authorization: '' }).then(() => true, () => false);

function differences(lines) {
  return el('pre', { class: 'diff', tabindex: 0, 'aria-label': 'Changes' },
    lines.map(([sign, line]) =>
      el('span', { class: { '-': 'gone', '+': 'new' }[sign] ?? 'same' }, `${sign} ${line}\n`)));
}

/** The address of this page's agent with TLS, if the page was loaded without and the agent accepts TLS. */
export function secureAgent(picture) {
  if (location.protocol === 'https:' || !picture.tls || picture.tls === 'none') {
    return undefined;
  }
  const own = picture.cluster.members.find((it) => it.name === picture.seen_by);
  return (root(own) ?? location.href).replace(/^http:/, 'https:');
}

/** Shows the result of the last order, as far as it still holds. */
export function showMessage(live) {
  show(said, message?.holds(live) && message.text);
}

function say(live, text, holds) {
  message = { text, holds };
  showMessage(live);
}

/** A success belongs to the leader that it was achieved with. */
function saySuccess(live, text, leader) {
  const until = performance.now() + MESSAGE_MS;
  say(live, text, () => live.isCurrent && live.picture.lease.holder === leader && performance.now() < until);
  setTimeout(() => showMessage(live), MESSAGE_MS + 100);
}

/**
 * Asks once more, and stays open until the order is done or the dialog is closed.
 *
 * @param obstacle says why the question no longer fits the cluster
 */
function ask(order, live, obstacle) {
  const trouble = el('p', { class: 'trouble', role: 'alert' });
  const progress = el('p', { class: 'quiet', role: 'status' });
  const changes = el('div');
  const credentials = el('div', { class: 'login' });
  const close = el('button', { type: 'button', 'data-close': true }, 'Cancel');
  const go = el('button', { class: 'go', type: 'submit' }, order.go);
  const form = el('form', { method: 'dialog', class: order.wide ? 'wide' : undefined },
    el('h2', { id: 'dialog-title' }, order.title),
    el('p', {}, order.text),
    order.fields ?? [],
    changes,
    credentials,
    text('reason', 'Reason (optional, written to the agent’s log)', { maxlength: 300 }),
    trouble,
    progress,
    el('p', { class: 'choice' }, close, go));
  const isOpen = () => dialog.open && form.isConnected;
  const isWorking = () => go.ariaDisabled === 'true';
  let reviewed = false;
  let warned = false;

  function label() {
    const action = reviewed ? order.goAfterReview : `${order.go}${warned ? ' anyway' : ''}`;
    show(go, isWorking() ? 'Working …' : action);
  }

  function review() {
    const lines = order.review();
    reviewed = lines.length > 0;
    show(changes, reviewed ? differences(lines) : el('p', {}, 'No changes.'));
    changes.scrollIntoView({ block: 'nearest' });
  }

  /** Returns why the order must not be sent now. */
  async function check(name, authorization) {
    const agent = agentOf(live.picture, name);
    if (!await reaches(agent)) {
      const announced = root(live.picture.cluster.members.find((it) => it.name === name));
      return [`This page cannot reach ${name}, so nothing was sent.`, announced && ' Continue at ', announced && pageLink(announced)];
    }
    const warnings = order.warnings && !warned ? await order.warnings(authorization) : [];
    warned ||= warnings.length > 0;
    return warnings.length > 0 ? warnings.join(' ') : obstacle();
  }

  function askForLogin(data) {
    logOut();
    show(credentials,
      text('username', 'User name', { autocomplete: 'username', required: true }),
      text('password', 'Password', { type: 'password', autocomplete: 'current-password', required: true }));
    const [name, password] = credentials.querySelectorAll('input');
    password.value = '';
    (data.has('username') ? password : name).focus();
    return data.has('username') ? 'Incorrect user name or password.' : 'Authentication is required.';
  }

  async function explain(answer, agent, data) {
    const secure = secureAgent(live.picture);
    if (secure && (answer.status === 401 || live.picture.tls === 'required')) {
      return ['A login requires TLS. Import the cluster’s ca.crt into the browser, and continue at ', pageLink(secure)];
    }
    if (answer.status === 401) {
      return askForLogin(data);
    }
    const current = answer.status === 409 && order.rebase && isOpen() && await send(agent, READ_SETTINGS).catch(() => undefined);
    const conflicts = current?.status === 200 && order.rebase(JSON.parse(current.text));
    if (conflicts) {
      review();
      return [
        'The configuration was changed meanwhile, so nothing was applied. Your edit is now based on the new one. ',
        conflicts.length > 0 && `It replaces the other change of ${conflicts.join(', ')}. `,
        'Review it again.',
      ];
    }
    return answer.text;
  }

  /** Returns what went wrong. */
  async function carryOut(data) {
    const name = order.member ?? live.picture.seen_by;
    const agent = agentOf(live.picture, name);
    const call = order.call(data);
    const authorization = data.has('username') ? basic(data.get('username'), data.get('password')) : undefined;
    const refusal = obstacle() ?? await check(name, authorization);
    if (!isOpen() || refusal) {
      return isOpen() && refusal;
    }
    show(close, 'Close');
    show(progress, 'The request was sent. Closing this dialog does not cancel it.');
    const first = await send(agent, call, { reason: data.get('reason'), authorization }).catch(() => undefined);
    const answer = first?.code === 'no_result_yet' && order.follow ? await order.follow(live, first, (it) => show(progress, it)) : first;
    show(progress);
    if (!answer) {
      return 'The agent did not respond, so the outcome is unknown. Check the cluster state before you try again.';
    }
    if (authorization && answer.status !== 401 && answer.status !== 403) {
      logIn(authorization);
      show(credentials);
    }
    show(close, answer.status < 500 ? 'Cancel' : 'Close');
    if (answer.status >= 300) {
      return explain(answer, agent, data);
    }
    if (!order.next) {
      saySuccess(live, call[1] === 'config' ? 'The configuration was changed.' : answer.text, answer.leader ?? order.nextLeader?.(data) ?? live.picture.lease.holder);
    }
    if (isOpen()) {
      order.next ? ask(order.next(answer.text), live, obstacle) : dialog.close();
    }
    return undefined;
  }

  form.querySelector('textarea')?.addEventListener('input', () => {
    reviewed = false;
    show(changes);
    label();
  });
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    if (isWorking()) {
      return;
    }
    show(trouble);
    const data = new FormData(form);
    // A disabled button would lose the focus.
    go.ariaDisabled = 'true';
    label();
    try {
      const problem = order.review && !reviewed ? review() : await carryOut(data);
      show(trouble, problem);
      if (problem && !isOpen()) {
        say(live, `${order.title.replace(/\?$/, '')}: ${trouble.textContent}`, () => true);
      }
    } catch (failure) {
      show(trouble, failure instanceof SyntaxError ? `The configuration is not valid JSON: ${failure.message}` : `${failure}`);
    }
    trouble.scrollIntoView({ block: 'nearest' });
    go.ariaDisabled = 'false';
    label();
  });
  dialog.replaceChildren(form);
  dialog.showModal();
  if (!form.contains(document.activeElement)) {
    form.querySelector('textarea, input').focus();
  }
}

/** Listens for clicks on orders. An order is sent only while the page still offers it with the same words. */
export function listen(live) {
  let refocus;
  dialog.addEventListener('close', () => refocus());
  document.addEventListener('click', (event) => {
    const button = event.target.closest('button');
    if (button?.dataset.close !== undefined) {
      dialog.close();
    } else if (button?.dataset.order) {
      const now = () => ORDERS[button.dataset.order](live.picture, button.dataset);
      const order = now();
      refocus = focusOf(button);
      message = undefined;
      showMessage(live);
      ask(order, live, () => {
        if (!live.isCurrent) {
          return 'The state of the cluster is unknown, so nothing was sent. Try again when the page is connected.';
        }
        return document.getElementById(button.id) && now().text === order.text
          ? undefined
          : 'The cluster has changed since this dialog was opened, so nothing was sent. Close it, and check the members.';
      });
    }
  });
}
