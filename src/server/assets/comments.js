
/* --- Comments on lines, which become one reply ------------------------------------------------------------------- */

const MAX_QUOTED = 40;
const mayComment = () => Boolean(mergedForm ?? document.querySelector('[data-draft]:enabled'));
const newCommentKey = () => `comment${Date.now()}${Math.floor(Math.random() * 1e6)}`;
const plural = (count, noun) => `${count} ${noun}${count === 1 ? '' : 's'}`;

// The comments by their key. Each has its `saved` data and its `box`.
const comments = new Map();
const isWritten = ({ saved }) => Boolean(saved.text.trim());
const writtenComments = () => [...comments.values()].filter(isWritten)
  .sort(({ saved: a }, { saved: b }) => a.path.localeCompare(b.path) || a.rows[0].n - b.rows[0].n);

// The selected rows: from the one where the selection began to the cursor.
let selected = [];
let anchor = null;

function select(from, to = from) {
  selected.forEach(row => row.classList.remove('selected'));
  const rows = [...to?.parentElement.children ?? []].filter(row => row.matches(ROW));
  anchor = rows.includes(from) ? from : to;
  const [start, end] = [anchor, to].map(row => rows.indexOf(row)).sort((a, b) => a - b);
  selected = rows.slice(start, end + 1);
  selected.forEach(row => row.classList.add('selected'));
}

function moveCursor(stop, { extend, preventScroll } = {}) {
  const isRow = stop.matches(ROW);
  if (isRow) stop.tabIndex = -1;
  select(extend ? anchor : stop, isRow ? stop : null);
  stop.focus({ preventScroll: true });
  if (!preventScroll) stop.scrollIntoView({ block: 'nearest' });
}

const fileAt = path => document.querySelector(`.diff > .file[data-path="${CSS.escape(path)}"]`);

// Removed lines have only the numbers of the old file, so they count only if nothing else is selected.
function linesInWords({ rows, path, blob }) {
  const kept = rows.filter(row => !row.text.startsWith('-'));
  const numbers = (kept.length ? kept : rows).map(row => row.n);
  const span = numbers.length > 1 ? `lines ${numbers[0]}-${numbers.at(-1)}` : `line ${numbers[0]}`;
  const isOutdated = kept.length && (fileAt(path)?.dataset.blob ?? blob) !== blob;
  return `${kept.length ? '' : 'removed '}${span}${isOutdated ? ' of an earlier version' : ''}`;
}

function quote({ rows }) {
  const lines = rows.flatMap(row => row.isAfterGap ? ['...', row.text] : [row.text]);
  if (lines.length > MAX_QUOTED) lines.splice(MAX_QUOTED / 2, lines.length - MAX_QUOTED, '...');
  return lines.join('\n');
}

function replyText(text, written) {
  if (!written.length) return text;
  const parts = written.map(({ saved }, index) => {
    const code = quote(saved);
    const fence = '`'.repeat(Math.max(2, ...(code.match(/`+/g) ?? []).map(run => run.length)) + 1);
    return `${index + 1}. ${saved.path}, ${linesInWords(saved)}${mergedForm ? ` in ${mergedForm.dataset.branch}` : ''}:\n${fence}diff\n${code}\n${fence}\n${saved.text.trim()}`;
  });
  const request = `Address ${written.length > 1 ? `these ${written.length} review comments` : 'this review comment'} on your diff.`;
  return [text.trim(), `${request} Paths start at the root of the repository.`, ...parts].filter(Boolean).join('\n\n');
}

function addComment(key, saved) {
  const input = create('textarea', { value: saved.text, rows: 2 });
  input.placeholder = matchMedia('(hover: none)').matches ? 'Comment, or tap another line to extend' : 'Comment';
  const [finish, remove] = ['Done', 'Delete'].map(name => create('button', { type: 'button', className: 'small' }, name));
  const box = create('div', { className: 'comment-box' },
    create('p', { className: 'soft' }), create('pre', {}, quote(saved)), input, create('div', { className: 'buttons' }, remove, finish));
  box.dataset.own = '';
  const comment = { key, saved, box, input, rows: [] };
  if (mergedForm) box.lastChild.prepend(recipientLine(comment));
  const leave = shouldDelete => {
    const stop = comment.rows.at(-1) ?? box.closest('.file')?.querySelector('summary');
    if (shouldDelete || !isWritten(comment)) deleteComment(comment);
    if (stop) moveCursor(stop, { preventScroll: true });
    else input.blur();
  };
  input.addEventListener('input', () => {
    saved.text = input.value;
    setDraft(comment.key, isWritten(comment) ? saved : null);
    countComments();
  });
  input.addEventListener('keydown', event => {
    if (!event.isComposing && (event.key === 'Escape' || event.key === 'Enter' && (event.ctrlKey || event.metaKey))) leave();
  });
  finish.addEventListener('click', () => leave());
  remove.addEventListener('click', () => isWritten(comment) && !remove.matches('.armed') ? arm(remove, 'Really delete?') : leave(true));
  comments.set(key, comment);
  return comment;
}

function deleteComment({ key, box }) {
  comments.delete(key);
  if (draft.get(key)) setDraft(key);
  box.remove();
  placeComments();
}

function commentOnSelection() {
  if (!mayComment() || !selected[0]?.isConnected) return;
  [...comments.values()].filter(comment => !isWritten(comment)).forEach(deleteComment);
  const same = [...comments.values()].find(({ rows }) => rows[0] === selected[0] && rows.at(-1) === selected.at(-1));
  const rows = selected.map((row, index) => (
    { n: Number(row.dataset.n), text: row.textContent, isAfterGap: index > 0 && row.previousElementSibling.matches('.gap, .hunk') }));
  const { path, blob } = selected[0].closest('.file').dataset;
  const comment = same ?? addComment(newCommentKey(), { path, blob, rows, text: '' });
  if (mergedForm && !same) findRecipient(comment);
  placeComments();
  comment.input.focus();
}

// Moves a comment with its lines when their file changes, if the loaded part has them exactly once.
function followLines({ key, saved }, file) {
  const own = saved.rows.filter(row => !row.text.startsWith('-'));
  if (!file || file.dataset.blob === saved.blob || !own.length) return;
  const code = new Map([...file.querySelectorAll(`${ROW}:not(del)`)].map(row => [Number(row.dataset.n), row.textContent.slice(1)]));
  const shifts = [...code.keys()].map(n => n - own[0].n).filter(shift => own.every(row => code.get(row.n + shift) === row.text.slice(1)));
  if (shifts.length !== 1 && !shifts.includes(0)) return;
  if (shifts.length === 1) own.forEach(row => { row.n += shifts[0]; });
  saved.blob = file.dataset.blob;
  if (draft.get(key)) setDraft(key, saved);
}

// A comment stands below its lines. If those are not loaded or have changed, it stands at the top of its file and quotes them.
function placeComments() {
  const diff = document.querySelector('.diff');
  const { activeElement } = document;
  document.querySelectorAll('.commented').forEach(row => row.classList.remove('commented'));
  placeSent();
  for (const comment of diff ? comments.values() : []) {
    const { saved, box } = comment;
    const file = fileAt(saved.path);
    followLines(comment, file);
    box.firstChild.textContent = `${saved.path}, ${linesInWords(saved)}`;
    comment.input.ariaLabel = `Comment on ${box.firstChild.textContent}`;
    const find = ({ n, text }) => [...file?.querySelectorAll(`.code > [data-n="${n}"]`) ?? []]
      .find(row => row.matches('del') === text.startsWith('-') && row.textContent.slice(1) === text.slice(1));
    comment.rows = find(saved.rows.at(-1)) ? saved.rows.map(find).filter(Boolean) : [];
    comment.rows.forEach(row => row.classList.add('commented'));
    const above = comment.rows.at(-1) ?? file?.querySelector('summary');
    if (above !== comment.above || !box.isConnected) above ? above.after(box) : diff.prepend(box);
    comment.above = above;
    diff.hidden = false;
  }
  if (activeElement.isConnected && activeElement !== document.activeElement) activeElement.focus({ preventScroll: true });
  countComments();
}

function countComments() {
  const written = writtenComments();
  const status = document.querySelector('.reply .pending');
  const unsaved = isUnsaved && 'Your draft is not saved. Keep this tab, and start the server again on the same port';
  const pending = mergedForm ? repliesInWords() : `${plural(written.length, 'comment')} will be sent with your reply`;
  const words = unsaved || (written.length ? pending : '');
  if (status && status.textContent !== words) status.textContent = words;
  for (const file of document.querySelectorAll('.diff > .file')) {
    const count = written.filter(({ saved }) => saved.path === file.dataset.path).length;
    file.querySelector('.about').dataset.comments = count ? plural(count, 'comment') : '';
  }
}

// This also runs when another tab edits or sends the draft.
function restoreDraft(isFresh) {
  loadDraft(isFresh);
  for (const { key, box } of writtenComments().filter(({ key, saved }) => taskOf(key) && draft.get(key)?.text !== saved.text)) {
    comments.delete(key);
    box.remove();
  }
  for (const [key, saved] of draft) if (saved?.rows?.length && !comments.has(key)) addComment(key, saved);
  const [box, text] = [document.querySelector('[data-draft]'), draft.get('reply') ?? ''];
  if (box && box.value !== text) box.value = text;
  placeComments();
}

// No event announces a change of the draft, and a reply without its newest part would cost another turn.
async function checkDraft() {
  const texts = () => JSON.stringify([...draft].filter(([, value]) => value).map(([part, value]) => [part, value.text ?? value]).sort());
  const page = await get(location.href).then(answer => answer.text()).catch(() => '');
  const fresh = new DOMParser().parseFromString(page, 'text/html').querySelector('[data-part=draft]');
  if (!fresh) return;
  const before = texts();
  document.querySelector('[data-part=draft]').replaceWith(fresh);
  restoreDraft(true);
  if (texts() !== before) throw new Error('The draft was changed in another browser. Check it, and send it again');
}

restoreDraft(true);
addEventListener('storage', () => restoreDraft(false));
document.addEventListener('input', ({ target }) => {
  if (target.matches('[data-draft]')) setDraft('reply', target.value || null);
});

// A mouse selects in the column of line numbers, so that the code can still be copied. A finger taps anywhere on a line.
let pointer = null;
document.addEventListener('pointerdown', event => {
  const row = mayComment() && event.target.closest(ROW);
  const isOnNumber = row && event.clientX - row.getBoundingClientRect().left < parseFloat(getComputedStyle(row).paddingLeft);
  pointer = row && event.pointerType === 'touch' ? 'touch' : isOnNumber && event.button === 0 ? 'mouse' : null;
  if (pointer === 'mouse') select(event.shiftKey ? anchor : row, row);
});
document.addEventListener('mousedown', event => { if (pointer === 'mouse') event.preventDefault(); });
document.addEventListener('pointerover', ({ target }) => {
  const row = pointer === 'mouse' && target.closest(ROW);
  if (row && row.parentElement === anchor.parentElement) select(anchor, row);
});
document.addEventListener('pointerup', () => {
  if (pointer !== 'mouse') return;
  pointer = null;
  commentOnSelection();
});
document.addEventListener('click', ({ target }) => {
  const row = pointer === 'touch' && getSelection().isCollapsed && target.closest(ROW);
  if (!row) return;
  select([...comments.values()].every(isWritten) ? row : anchor, row);
  commentOnSelection();
});
