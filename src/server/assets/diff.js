
/* --- The diff: files load as they come into view, and get their colours afterwards ------------------------------- */

const ROW = '.code > [data-n]';
const rowKey = row => row.dataset.n ? row.tagName + row.dataset.n : row.outerHTML;
const create = (tag, properties, ...children) => {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
};

function parsed(text) {
  try { return JSON.parse(text); } catch { return null; }
}

// The browser's storage may be full or forbidden. A value then lasts as long as the page.
const unstored = new Map();

function rememberedKeys() {
  try { return new Set([...unstored.keys(), ...Object.keys(localStorage)]); } catch { return unstored.keys(); }
}

function recall(key) {
  try { return unstored.get(key) ?? parsed(localStorage.getItem(key)); } catch { return null; }
}

function remember(key, value) {
  unstored.delete(key);
  try {
    if (value === undefined) localStorage.removeItem(key);
    else localStorage.setItem(key, JSON.stringify(value));
  } catch { if (value !== undefined) unstored.set(key, value); }
}

// Returns whether the server has accepted it.
async function postForm(path, fields) {
  const body = new URLSearchParams(fields);
  // Only a small request may outlive its page.
  const answer = await fetch(`${root}/${path}`, { method: 'POST', body, keepalive: String(body).length < 30_000 }).catch(() => null);
  return answer?.status === 204;
}

async function fetchCode(url) {
  const answer = await fetch(url, { signal: AbortSignal.timeout(90_000) });
  const page = new DOMParser().parseFromString(await answer.text(), 'text/html');
  if (page.querySelector('[data-outdated]')) refresh();
  const code = page.querySelector('.code');
  if (!code) throw new Error(answer.statusText);
  return code;
}

const nearby = new Set();
const watcher = new IntersectionObserver(entries => {
  for (const { target, isIntersecting } of entries) nearby[isIntersecting ? 'add' : 'delete'](target);
  loadNearby();
}, { rootMargin: '600px 0px' });

// For each file that has its lines, the URLs whose colours it still lacks.
const uncoloured = new WeakMap();
const busy = { lines: 0, colours: 0 };

async function occupy(lane, work) {
  busy[lane]++;
  await work().finally(() => busy[lane]--);
  loadNearby();
}

// The limits leave the browser enough connections for the rest of the page.
function loadNearby() {
  const distance = file => Math.max(0, file.getBoundingClientRect().top - innerHeight, -file.getBoundingClientRect().bottom);
  const files = [...nearby].filter(file => file.isConnected && file.open && file.querySelector('.load'));
  for (const file of files.sort((a, b) => distance(a) - distance(b))) {
    if (!uncoloured.has(file) && busy.lines < 2) occupy('lines', () => loadLines(file));
    else if (uncoloured.get(file)?.length && busy.colours < 1) occupy('colours', () => loadColours(file));
  }
}

async function loadLines(file) {
  const link = file.querySelector('.load');
  uncoloured.set(file, []);
  try {
    const [code, old] = [await fetchCode(`${link.href}&plain=true`), file.querySelector('.code')];
    if (old) reconcile(old, code, rowKey);
    else link.after(code);
    if (document.activeElement === link) code.focus({ preventScroll: true });
    link.hidden = true;
    uncoloured.get(file).push(link.href);
    placeComments();
  } catch {
    Object.assign(link, { hidden: false, textContent: 'This file could not be loaded. Try again' }).style.minHeight = '';
  }
}

// Only the contents of the rows change, so the cursor and the comments stay where they are.
async function loadColours(file) {
  const code = await fetchCode(uncoloured.get(file).shift()).catch(() => null);
  const coloured = new Map([...code?.children ?? []].map(row => [rowKey(row), row]));
  // New contents would end a selection of text. The test forces a layout, so it must not alternate with the changes.
  const rows = [...file.querySelectorAll(ROW)].filter(row => getSelection().isCollapsed || !getSelection().containsNode(row, true));
  for (const row of rows) {
    const parts = coloured.get(rowKey(row))?.childNodes;
    if (parts) row.replaceChildren(...parts);
  }
}

async function expand(link) {
  const [gap, file] = [link.closest('.gap'), link.closest('.file')];
  const code = await fetchCode(`${link.href}&plain=true`).catch(() => say('These lines could not be loaded', true));
  if (!code || !gap.isConnected) return;
  const [rows, hadFocus] = [[...code.children], gap.contains(document.activeElement)];
  gap.replaceWith(...rows);
  if (hadFocus) moveCursor(rows.find(row => row.matches('.gap'))?.querySelector('a') ?? rows[0], { preventScroll: true });
  uncoloured.get(file).push(link.href);
  placeComments();
  loadNearby();
}

const MAX_VIEWED = 3000;
// A file that was viewed without its changes of whitespace has not been seen in full.
const viewedAs = ({ dataset }) => dataset.version + (dataset.key.includes('hide_whitespace') ? ' partly' : '');

function showViewed(file, isViewed) {
  file.classList.toggle('viewed', isViewed);
  file.querySelector('[data-viewed]').ariaPressed = isViewed;
  if (isViewed) file.open = false;
}

// The mark belongs to this version of the file, so a file that changes again is open again.
function toggleViewed(file) {
  const [version, isViewed] = [viewedAs(file), !file.matches('.viewed')];
  const others = (recall('viewed') ?? []).filter(other => other !== version && other !== file.dataset.version).slice(-MAX_VIEWED);
  remember('viewed', isViewed ? [...others, version] : others);
  showViewed(file, isViewed);
  const next = isViewed && file.nextElementSibling?.matches('.file') ? file.nextElementSibling : file;
  if (file.getBoundingClientRect().top < 0) file.scrollIntoView();
  moveCursor(next.querySelector('summary'));
}

function prepareFiles() {
  const viewed = new Set(recall('viewed'));
  for (const file of document.querySelectorAll('.diff > .file:not(:has(> .foot))')) {
    const button = create('button', { type: 'button', className: 'small' }, 'Viewed');
    button.dataset.viewed = '';
    file.append(create('div', { className: 'foot' }, button));
    showViewed(file, viewed.has(file.dataset.version) || viewed.has(viewedAs(file)));
    // A file takes about its room before it has loaded. Otherwise all of them would be in view at once.
    const link = file.querySelector('.load');
    if (link) link.style.minHeight = `${20 * Math.min(Number(link.dataset.lines) + 6, 1000)}px`;
    watcher.observe(file);
  }
}

// A file that has not changed keeps its loaded lines, and stays open or folded.
function updateDiff(old, fresh) {
  const { activeElement } = document;
  reconcile(old, fresh, child => child.dataset.key ?? child.outerHTML);
  old.hidden = fresh.hidden;
  prepareFiles();
  placeComments();
  if (activeElement.isConnected && activeElement !== document.activeElement) activeElement.focus({ preventScroll: true });
}

async function setReviewed(button, isReviewed) {
  const { review: task, commit } = button.dataset;
  disarm();
  // The mark decides which turns a page starts with, and must not change those that are being read.
  const tab = document.querySelector('.turns [aria-current]');
  if (tab) history.replaceState(null, '', tab.search);
  if (!await postForm('reviewed', { task, commit: isReviewed ? commit : '' })) return say('The mark could not be saved. Reload the page and try again', true);
  button.ariaPressed = isReviewed;
  refresh();
}

const hidesUnreviewed = () => Boolean(document.querySelector('[data-hides-unreviewed]') && document.querySelector('.reply [aria-pressed=false]'));

// Somebody who merges a result or replies to it from its page has reviewed it.
const unmarked = () => !hidesUnreviewed() && document.querySelector('.reply [data-review][aria-pressed=false]');
const markReviewed = button => button && setReviewed(button, true);

// The clipboard API is missing on plain HTTP from another host.
function copy(code) {
  getSelection().selectAllChildren(code);
  if (!document.execCommand('copy')) return say('The command is selected; copy it from there');
  getSelection().removeAllRanges();
  say('Copied');
}

document.addEventListener('toggle', loadNearby, true);
document.addEventListener('click', event => {
  const control = event.target.closest('a, button');
  if (!control || event.ctrlKey || event.metaKey) return;
  if (control.matches('.files a')) document.querySelector(control.hash).open = true;
  else if (control.matches('[data-viewed]')) toggleViewed(control.closest('.file'));
  else if (control.matches('[data-review]:not(.armed)') && hidesUnreviewed()) arm(control, 'Earlier turns too?');
  else if (control.matches('[data-review]')) setReviewed(control, control.ariaPressed !== 'true');
  else if (control.matches('[data-copy]')) copy(control.previousElementSibling);
  else if (control.matches('.diff :is(.gap a, .load)')) {
    event.preventDefault();
    if (control.matches('.load')) occupy('lines', () => loadLines(control.closest('.file')));
    else expand(control);
  }
});

prepareFiles();
