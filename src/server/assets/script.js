// Keeps a page fresh, follows output, and lets buttons and forms call the API. Everything is set as text, never as HTML.
'use strict';

// The path prefix, if there is one. The URLs in a page already have it.
const root = new URL('..', document.currentScript.src).pathname.slice(0, -1);
const api = `${root}/api/v1`;
const notice = document.getElementById('notice');

// Messages have their commands between backticks.
function write(element, words) {
  const code = textContent => Object.assign(document.createElement('code'), { textContent });
  element.replaceChildren(...words.split('`').map((part, index) => index % 2 ? code(part) : part));
}

function say(words, isBad) {
  write(notice, words);
  notice.className = isBad ? 'bad' : 'good';
  clearTimeout(say.timer);
  say.timer = setTimeout(() => { notice.textContent = ''; notice.className = ''; }, 8000);
}

async function send(method, path, body) {
  const answer = await fetch(path, {
    method, headers: { 'content-type': 'application/json' }, body: method === 'GET' ? undefined : JSON.stringify(body || {}),
  }).catch(() => { throw new Error('The server is not responding. Is `leasehold open` or `leasehold serve` still running?'); });
  const told = await answer.json().catch(() => ({}));
  if (!answer.ok) throw new Error(told.detail || `The server responded with ${answer.status}`);
  return told;
}

/* --- Fresh parts ------------------------------------------------------------------------------------------------- */

const isTyping = part => part.contains(document.activeElement) && document.activeElement.matches('input:not([type=checkbox]), select, textarea');
// A list with a selection stands still, so that the buttons act on the rows that the reader saw.
const hasInput = part => [...part.querySelectorAll('input, textarea')].some(input => input.checked || input.value !== input.defaultValue);
const isInUse = part => isTyping(part) || hasInput(part) || part.matches('[data-reply]:has(textarea:enabled):has(button:disabled)')
  || part.querySelector('.armed') || !getSelection().isCollapsed && part.contains(getSelection().anchorNode);

// What the reader has opened or closed stays so.
function keepDetails(old, part) {
  const states = new Map([...old.querySelectorAll('details[id]')].map(({ id, open }) => [id, open]));
  for (const details of part.querySelectorAll('details[id]')) details.open = states.get(details.id) ?? details.open;
}

// Finds the counterpart of the element that has the focus.
function focusedIn(old, part) {
  const { activeElement } = document;
  if (!old.contains(activeElement)) return null;
  if (activeElement.matches('[id] > summary')) return part.querySelector(`#${CSS.escape(activeElement.parentElement.id)} > summary`);
  const name = ['href', 'data-post', 'data-open', 'aria-label', 'name'].find(name => activeElement.hasAttribute(name));
  return name && part.querySelector(`[${name}="${CSS.escape(activeElement.getAttribute(name))}"]`);
}

const scrollers = part => [part, ...part.querySelectorAll('[data-scroll]')];

// Gives `old` the children of `fresh`, but leaves those in place whose key it has already, and those that the script has added.
function reconcile(old, fresh, keyOf) {
  const served = [...old.children].filter(child => !child.matches('[data-own]'));
  const known = new Map(served.map(child => [keyOf(child), child]));
  const wanted = new Set([...fresh.children].map(child => {
    const kept = known.get(keyOf(child));
    known.delete(keyOf(child));
    return kept ?? child;
  }));
  served.filter(child => !wanted.has(child)).forEach(child => child.remove());
  [...wanted].reduceRight((next, child) => child.parentElement === old ? child : old.insertBefore(child, next), null);
}

function replace(fresh) {
  const known = new Map([...document.querySelectorAll('[data-part]')].map(part => [part.dataset.part, part]));
  let before = null;
  for (const part of fresh.querySelectorAll('[data-part]')) {
    const old = known.get(part.dataset.part);
    known.delete(part.dataset.part);
    if (old?.matches('.diff')) {
      updateDiff(old, part);
      before = old;
      continue;
    }
    if (old) keepDetails(old, part);
    part.querySelectorAll('[data-select]').forEach(showSelection);
    if (old && (old.isEqualNode(part) || isInUse(old))) {
      before = old;
    } else if (old) {
      const focused = focusedIn(old, part);
      const scrolled = scrollers(old).map(({ scrollLeft, scrollTop }) => [scrollLeft, scrollTop]);
      old.replaceWith(part);
      scrollers(part).forEach((scroller, index) => scroller.scrollTo(...scrolled[index] ?? [0, 0]));
      focused?.focus({ preventScroll: true });
      before = part;
    } else if (before && before.parentElement.id === 'main') {
      before.after(part);
      before = part;
    }
  }
  known.forEach(part => part.remove());
}

let isBusy = false;
let isAsked = false;
let isLost = false;
let newestEvent = document.body.dataset.after;
async function refresh() {
  if (isBusy) { isAsked = true; return; }
  isBusy = true;
  try {
    const answer = await fetch(location.href, { cache: 'no-store', headers: { 'x-refresh': '1' } });
    if (new URL(answer.url).pathname === `${root}/sign-in`) {
      if (!document.querySelector('[data-draft]')?.value) return location.reload();
      say('You are signed out. Sign in from another tab to send your reply.', true);
      throw new Error('signed out');
    }
    // A proxy responds in place of a server that is down.
    if ([502, 504].includes(answer.status)) throw new Error(answer.statusText);
    if (answer.ok) {
      const fresh = new DOMParser().parseFromString(await answer.text(), 'text/html');
      replace(fresh);
      restoreDraft(true);
      newestEvent = fresh.body.dataset.after;
    }
    isLost = false;
  } catch {
    // The server may be restarting. The next poll tries again.
    isLost = true;
    document.querySelectorAll('.health, [data-live] [data-following]').forEach(part => { part.textContent = 'no connection'; });
  }
  setTimeout(() => { isBusy = false; if (isAsked) { isAsked = false; refresh(); } }, 500);
}

// A browser opens only six connections to a server, so no page may hold one. This calls `step` while the page is visible.
// `step` returns the delay until its next call in milliseconds, or nothing to stop.
async function poll(step) {
  for (let delay = 0; delay !== undefined; delay = await step().catch(() => 3000)) {
    await new Promise(resolve => setTimeout(resolve, delay));
    while (document.hidden) await new Promise(resolve => document.addEventListener('visibilitychange', resolve, { once: true }));
  }
}

// Without the timeout, a connection that died silently would stop the polling.
const get = url => fetch(url, { cache: 'no-store', signal: AbortSignal.timeout(30_000) });

async function checkEvents() {
  const answer = await get(`${api}/events?after=newest&limit=1`).then(answer => answer.ok && answer.json()).catch(() => null);
  if (!answer) {
    // The page's own URL shows whether the server is down or the session has ended.
    if (!document.hidden) await refresh();
    return 3000;
  }
  const newest = answer.next ?? undefined;
  if (isLost || newest !== newestEvent) {
    newestEvent = newest;
    await refresh();
  }
  return 1000;
}

if (document.querySelector('[data-part]')) {
  poll(checkEvents);
  document.addEventListener('visibilitychange', () => { if (!document.hidden) refresh(); });
  setInterval(() => { if (!document.hidden && document.querySelector('.mark.run, [data-settling]')) refresh(); }, 5000);
}

/* --- Output ------------------------------------------------------------------------------------------------------ */

const mostLines = 5000;

function follow(log) {
  const pre = log.querySelector('pre');
  const state = log.querySelector('[data-following]');
  let attempt = log.dataset.place?.split('/')[0];
  let line = 'open' in pre.dataset ? pre.lastElementChild : null;
  let isOverwritten = false;
  let hasDroppedLines = false;

  const add = (text, isError) => {
    for (const part of text.split(/(\n|\r)/)) {
      if (part === '\n') { line = null; isOverwritten = false; }
      else if (part === '\r') isOverwritten = true;
      else if (part) {
        if (!line) { line = document.createElement('span'); pre.append(line); }
        line.className = isError ? 'err' : '';
        line.textContent = isOverwritten ? part : line.textContent + part;
        isOverwritten = false;
      }
    }
    hasDroppedLines ||= pre.childElementCount > mostLines;
    // Each count walks all lines, which would freeze a page that has much to catch up on.
    for (let extra = pre.childElementCount - mostLines; extra > 0; extra--) pre.firstElementChild.remove();
  };

  const show = part => {
    if (attempt && String(part.attempt) !== attempt) { line = null; add(`— attempt ${part.attempt} —\n`, false); }
    attempt = String(part.attempt);
    part.pieces.forEach(piece => add(piece.text, piece.output === 'stderr'));
    const note = log.querySelector('.note');
    // The note from before the first attempt is no longer true.
    if (part.note || !log.dataset.place) note.textContent = part.note || '';
    if (hasDroppedLines) note.textContent ||= 'only the end is shown';
  };
  const end = words => { delete log.dataset.live; state.textContent = words; };

  let cursor = log.dataset.place || '';
  poll(async () => {
    const answer = await get(`${location.pathname}/output?after=${encodeURIComponent(cursor)}`);
    // The task was removed, or its output cannot be read. Other failures may pass.
    if ([404, 500].includes(answer.status)) return end('unavailable');
    if (!answer.ok) throw new Error(answer.statusText);
    const output = await answer.json();
    cursor = output.next;
    const isAtEnd = pre.scrollTop + pre.clientHeight >= pre.scrollHeight - 30;
    output.parts.forEach(show);
    if (isAtEnd && output.parts.length) pre.scrollTop = pre.scrollHeight;
    if (output.has_ended) { refresh(); return end('ended'); }
    state.textContent = 'following';
    if (!output.is_caught_up) return 0;
    return output.parts.length ? 300 : 1000;
  });
}

function search(log) {
  const input = log.querySelector('input');
  const pre = log.querySelector('pre');
  const found = pre.cloneNode(false);
  found.hidden = true;
  found.setAttribute('aria-label', 'Lines that match');
  pre.after(found);
  let timer;
  input.addEventListener('input', () => {
    clearTimeout(timer);
    timer = setTimeout(async () => {
      const text = input.value.trim();
      pre.hidden = Boolean(text);
      found.hidden = !text;
      if (!text) { pre.scrollTop = pre.scrollHeight; return; }
      const answer = await fetch(`${log.dataset.log}${log.dataset.query || '?'}&transcript=true&search=${encodeURIComponent(text)}`);
      const part = await answer.json();
      found.replaceChildren(...(part.pieces || []).flatMap(piece => piece.text.split('\n').filter(Boolean).map(words => {
        const line = document.createElement('span');
        line.textContent = words;
        if (piece.output === 'stderr') line.className = 'err';
        return line;
      })));
      if (part.note || !found.childElementCount) {
        const words = document.createElement('span');
        words.textContent = found.childElementCount ? `— ${part.note} —` : 'No line matches.';
        found.prepend(words);
      }
    }, 250);
  });
}

const log = document.querySelector('[data-log]');
if (log) {
  const pre = log.querySelector('pre');
  pre.scrollTop = pre.scrollHeight;
  search(log);
  if ('live' in log.dataset) follow(log);
}

/* --- Selecting tasks --------------------------------------------------------------------------------------------- */

function showSelection(form) {
  const count = Number(form.querySelector('[name=all]:checked')?.dataset.total ?? form.querySelectorAll('[name=id]:checked').length);
  form.querySelector('[data-selected]').textContent = count ? `${count} selected` : '';
  form.querySelectorAll('[name=verb]').forEach(button => { button.disabled = !count; });
}

document.addEventListener('change', ({ target }) => {
  const form = target.closest('[data-select]');
  if (!form) return;
  const [page, all] = ['page', 'all'].map(name => form.querySelector(`[name=${name}]`));
  const rows = [...form.querySelectorAll('[name=id]')];
  if (target === page || target === all) rows.forEach(row => { row.checked = target.checked; });
  if (all && !target.checked) all.checked = false;
  page.checked = rows.length > 0 && rows.every(row => row.checked);
  showSelection(form);
  // The list has stood still until now.
  if (!form.querySelector(':checked')) refresh();
});

document.querySelectorAll('[data-select]').forEach(showSelection);

/* --- Buttons and forms ------------------------------------------------------------------------------------------- */

const done = { open: 'Opened', close: 'Closed', cancel: 'Cancelled', pause: 'Paused', resume: 'Resumed' };
let armedAt = 0;
let sentAt = -Infinity;

// A result with warnings looks like an error, so that it is read.
function report(words, warnings = []) {
  say([words, ...warnings].join('; '), warnings.length > 0);
}

function outcome(verb, result) {
  const name = result.name || result.short_id;
  if (verb === 'merge' || verb === 'discard') {
    const messages = [...result.queued, ...result.discarded, ...result.skipped].map(({ message }) => message);
    if (messages.length <= 3) return messages.join('; ') || `Nothing to ${verb}`;
    return `${result.queued.length} queued, ${result.skipped.length} skipped`;
  }
  if (verb === 'cancel' && result.status === 'completed') return `Cancelling the merge of ${name}`;
  if (verb === 'retry') return `Queued again as ${result.short_id}`;
  if (verb === 'run') return `Queued as ${result.short_id}`;
  if (verb === 'cancel' && result.status === 'running') return `Cancelling ${name}; waiting for it to exit`;
  return `${done[verb]} ${name}`;
}

// Opens the page of a new task, and shows its warnings there.
function visit(task) {
  if (task.warnings?.length) sessionStorage.setItem('warning', task.warnings.join('; '));
  // The rest of the query says how far a review has come.
  const url = new URL(`${root}/tasks/${task.id}${location.search}`, location);
  for (const name of ['attempt', 'all_turns']) url.searchParams.delete(name);
  location.assign(url);
}

if (sessionStorage.getItem('warning')) say(sessionStorage.getItem('warning'), true);
sessionStorage.removeItem('warning');

function questionOf({ dataset: { ask, post } }) {
  if (ask || !post?.endsWith('/merge')) return ask;
  if (writtenComments().length) return 'Merge without your comments?';
  return hidesUnreviewed() ? 'Merge the earlier turns too?' : undefined;
}

// Lets a button ask before it acts.
function arm(button, question) {
  disarm();
  [button.dataset.name, button.textContent, armedAt] = [button.textContent, question, Date.now()];
  button.classList.add('armed');
  disarm.timer = setTimeout(() => { disarm(); refresh(); }, 4000);
}

function disarm() {
  clearTimeout(disarm.timer);
  for (const button of document.querySelectorAll('.armed')) {
    button.classList.remove('armed');
    button.textContent = button.dataset.name;
  }
}

document.addEventListener('click', async event => {
  const button = event.target.closest('button');
  if (!button) return;
  const { post, open } = button.dataset;
  const ask = questionOf(button);
  if (open) return document.getElementById(open).showModal();
  if ('close' in button.dataset) return button.closest('dialog').close();
  if (!post) return;
  if (ask && !button.matches('.armed')) return arm(button, ask);
  // A double click must not confirm.
  if (ask && event.detail && Date.now() - armedAt < 600) return;
  disarm();
  button.disabled = true;
  const seen = unmarked();
  const isOfThisPage = button.closest('[data-part=head]');
  try {
    const told = await send('POST', post);
    const verb = post.split('/').pop();
    if (verb === 'retry' && isOfThisPage) return visit(told);
    if (verb === 'merge') await markReviewed(seen);
    report(outcome(verb, told), told.warnings);
  } catch (error) { say(error.message, true); }
  button.disabled = false;
  refresh();
});

const forms = {
  signIn: async fields => { await send('POST', `${root}/sign-in`, fields); location.assign(`${root}/`); },
  patch: async (fields, form) => {
    const given = Object.fromEntries(Object.entries(fields).filter(([name, value]) => value !== form.elements[name].defaultValue));
    if (given.next) given.next = true;
    if (given.priority) given.priority = Number(given.priority);
    const task = Object.keys(given).length ? await send('PATCH', form.dataset.patch, given) : {};
    form.closest('dialog').close();
    report('Saved', task.warnings);
  },
  reply: async (fields, form) => {
    const comments = writtenComments();
    const text = replyText(fields.text, comments);
    if (!text.trim()) throw new Error('Write a reply, or comment on a line of the diff');
    const given = [...form.querySelectorAll('[data-variable]')].filter(input => input.value);
    const env = Object.fromEntries(given.map(input => [input.dataset.variable, input.value]));
    const button = form.querySelector('button');
    // A double click must not pay for two replies.
    button.disabled = true;
    // A refresh removes this button once the reply is queued.
    const seen = unmarked();
    const body = { text, env, new_session: 'newSession' in form.dataset };
    const task = await checkDraft().then(() => sendReply(form.dataset.reply, body, comments))
      .catch(error => { button.disabled = false; throw error; });
    setDraft('reply');
    form.reset();
    await Promise.all([saveDraft(), markReviewed(seen)]);
    visit(task);
  },
  limit: async (fields, form) => {
    const limit = { slots: Number(fields.slots) };
    for (const bound of ['reserve_percent', 'spend_usd']) {
      if (fields[bound]) limit[bound] = fields[bound] === 'none' ? null : Number(fields[bound]);
    }
    await send('PUT', form.dataset.limit + encodeURIComponent(fields.name), limit);
    form.reset();
    say(`Up to ${fields.slots} tasks can use ${fields.name} at once`);
  },
};

document.addEventListener('submit', async event => {
  const form = event.target;
  const kind = Object.keys(forms).find(name => name in form.dataset);
  if (!kind) {
    // The response to a second click would replace the result of the first.
    if (form.getAttribute('method') === 'post' && event.timeStamp - sentAt < 1000) event.preventDefault();
    sentAt = event.timeStamp;
    return;
  }
  event.preventDefault();
  form.querySelector('.problem')?.replaceChildren();
  try {
    await forms[kind](Object.fromEntries(new FormData(form)), form);
    if (kind !== 'signIn') refresh();
  } catch (error) {
    // A dialog covers the notice.
    const inside = form.querySelector('.problem');
    if (inside) write(inside, error.message);
    else say(error.message, true);
  }
});

/* --- Opening a page ---------------------------------------------------------------------------------------------- */

for (const current of document.querySelectorAll('.tabs [aria-current], .graph .own')) {
  const { x, width } = current.getBoundingClientRect();
  current.closest('.tabs, .graph').scrollLeft = x + width / 2 - innerWidth / 2;
}
// The request tells the server whether the cookie of a sign-in link must be Secure.
document.querySelectorAll('[data-go]').forEach(async link => {
  await send('PUT', `${root}/sign-in`).catch(() => {});
  // The browser then keeps the password of `leasehold open` in memory, and sends it only to this origin. `fetch` cannot give it one.
  const { user, password } = link.dataset;
  if (password) await new Promise(onloadend => {
    const request = Object.assign(new XMLHttpRequest(), { onloadend });
    request.open('GET', `${root}/password`, true, user, password);
    request.send();
  });
  location.replace(link.href);
});
