
/* --- Comments that were sent ------------------------------------------------------------------------------------- */

// The box of each comment, by its data.
const sentBoxes = new Map();

function sentBox({ saved, to }) {
  const box = create('div', { className: 'sent' },
    create('p', { className: 'soft' }, to ? `Sent to ${to}` : 'Sent'), create('pre', {}, quote(saved)), create('p', { className: 'answer' }, saved.text.trim()));
  box.dataset.own = '';
  return box;
}

// `line` is where git finds its last line now, or the one that has replaced it. A comment on removed lines has none.
function rowOfSent({ saved, line }, file) {
  const last = saved.rows.findLast(row => !row.text.startsWith('-')) ?? saved.rows.at(-1);
  const removed = file.querySelector(`.code > del[data-n="${last.n}"]`);
  const kept = file.querySelector(`.code > [data-n="${line}"]:not(del)`);
  const unchanged = [kept, removed].find(row => row?.textContent.slice(1) === last.text.slice(1));
  return { row: unchanged ?? kept, isChanged: !unchanged };
}

// A comment quotes its lines if they have changed. If they are not loaded, it stands at the end of its file.
function placeSent() {
  const all = JSON.parse(document.querySelector('[data-sent]')?.dataset.sent ?? '[]');
  const outdated = new Set(sentBoxes.keys());
  // Each goes right below its line, so the oldest must come last.
  for (const sent of all.reverse()) {
    const key = JSON.stringify(sent);
    const file = fileAt(sent.saved.path);
    if (!file) continue;
    outdated.delete(key);
    const placed = sentBoxes.get(key) ?? { box: sentBox(sent) };
    const { row, isChanged } = rowOfSent(sent, file);
    const above = row ?? file.querySelector('.code') ?? file.querySelector('summary');
    placed.box.querySelector('pre').hidden = !isChanged;
    if (above !== placed.above || !placed.box.isConnected) above.after(placed.box);
    sentBoxes.set(key, { ...placed, above });
  }
  for (const key of outdated) {
    sentBoxes.get(key).box.remove();
    sentBoxes.delete(key);
  }
}

// Sends one reply, and turns its comments from a draft into sent ones.
async function sendReply(url, body, written) {
  const task = await send('POST', url, body);
  const isKept = !written.length || await postForm('sent', { task: task.id, comments: JSON.stringify(written.map(({ saved }) => saved)) });
  if (!isKept) task.warnings = [...task.warnings ?? [], 'The comments were sent, but cannot be shown on their lines'];
  written.forEach(deleteComment);
  return task;
}
