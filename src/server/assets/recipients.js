
/* --- Comments on a merged branch, each for the work that wrote its lines ----------------------------------------- */

const mergedForm = document.querySelector('form[data-send]');

// The line of a comment's box that says who gets it, and lets the reader choose another.
function recipientLine(comment) {
  const choice = create('select', { ariaLabel: 'Recipient' }, new Option('Choose…', ''), ...recipients().map(({ id, name }) => new Option(name, id)));
  choice.firstChild.disabled = true;
  choice.value = taskOfPart.get(comment.key) ?? '';
  choice.addEventListener('change', () => setRecipient(comment, choice.value));
  return create('p', { className: 'recipient' }, 'To ', choice, ' ', create('span', { className: 'soft', role: 'status' }));
}

// The comment leaves the draft of one conversation for that of another.
function setRecipient(comment, task) {
  if (taskOfPart.has(comment.key)) setDraft(comment.key);
  comments.delete(comment.key);
  comment.key = newCommentKey();
  comments.set(comment.key, comment);
  taskOfPart.set(comment.key, task);
  comment.box.querySelector('select').value = task;
  mergedForm.querySelector('.problem').replaceChildren();
  if (isWritten(comment)) setDraft(comment.key, comment.saved);
  countComments();
}

async function findRecipient(comment) {
  const { path, blob, rows } = comment.saved;
  const status = comment.box.querySelector('.recipient span');
  const query = new URLSearchParams({ repository: mergedForm.dataset.repository, branch: mergedForm.dataset.branch, path, blob });
  for (const { n, text } of rows.filter(row => /^[+-]/.test(row.text))) query.append(text.startsWith('+') ? 'added' : 'removed', n);
  status.textContent = 'Asking git who changed these lines…';
  const { recipient, note } = await send('GET', `${root}/merged/author?${query}`)
    .catch(error => ({ note: `Not known who changed these lines: ${error.message}.` }));
  write(status, recipient ? note : `${note} Choose who gets the comment. Until then it is not saved.`);
  // Meanwhile the reader may have chosen somebody, or deleted the comment.
  if (recipient && comments.has(comment.key) && !taskOfPart.has(comment.key)) setRecipient(comment, recipient);
}

// One reply for each recipient that has comments.
function replies() {
  const all = recipients().map(to => ({ to, written: writtenComments().filter(({ key }) => taskOfPart.get(key) === to.id) }));
  return all.filter(({ written }) => written.length);
}

function repliesInWords() {
  const names = replies().map(({ to }) => to.name);
  const lacking = writtenComments().filter(({ key }) => !taskOfPart.has(key)).length;
  const ready = writtenComments().length - lacking;
  return [
    ready && `${plural(ready, 'comment')} for ${new Intl.ListFormat('en').format(names)}. Sending starts ${plural(names.length, 'paid run')}.`,
    lacking && `${plural(lacking, 'comment')} without a recipient.`,
  ].filter(Boolean).join(' ');
}

// A reply that fails keeps its comments, and does not stop the others.
async function sendReplies() {
  if (writtenComments().some(({ key }) => !taskOfPart.has(key))) throw new Error('Choose who gets each comment, or delete it');
  await checkDraft();
  const sent = [];
  const warnings = [];
  const failures = [];
  for (const { to, written } of replies()) {
    const body = { text: replyText('', written), merge: true, new_session: to.new_session };
    try {
      const task = await sendReply(`${api}/tasks/${to.last_turn}/reply`, body, written);
      sent.push(to.name);
      warnings.push(...task.warnings ?? []);
    } catch (error) { failures.push(`Not sent to ${to.name}: ${error.message}`); }
  }
  await saveDraft();
  if (sent.length) report(`Sent to ${new Intl.ListFormat('en').format(sent)}`, warnings);
  if (failures.length) throw new Error(failures.join('; '));
}

forms.send = async (_, form) => {
  const button = form.querySelector('button');
  // A double click must not pay twice.
  button.disabled = true;
  await sendReplies().finally(() => { button.disabled = false; });
};
