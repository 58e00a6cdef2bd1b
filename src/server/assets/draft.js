
/* --- The draft of a reply ---------------------------------------------------------------------------------------- */

// The server keeps the draft, one part for the reply box and one for each comment. The browser keeps each change until the server
// has it, and a little longer, since a page that was already on its way still has the old value.
const SETTLED_AFTER = 30_000;
const draftData = () => document.querySelector('[data-part=draft]')?.dataset ?? {};
const { task: draftTask, author } = draftData();
const draftPrefix = `draft ${author} `;
const draft = new Map();

// The page of a merged branch has no `draftTask`. Each of its comments is in the draft of one of these conversations.
const recipients = () => JSON.parse(draftData().recipients ?? '[]');
const taskOfPart = new Map();
const taskOf = part => draftTask ?? taskOfPart.get(part);

function recentChanges() {
  const ids = recipients().map(({ id }) => id);
  const changes = [...rememberedKeys()].filter(key => key.startsWith(draftPrefix)).map(key => {
    const [task, part] = key.slice(draftPrefix.length).split(' ');
    return { key, task, part, ...recall(key) };
  });
  return changes.filter(({ task, part }) => task === draftTask || part !== 'reply' && ids.includes(task));
}

function setDraft(part, value = null) {
  if (!taskOf(part)) return;
  draft.set(part, value);
  remember(`${draftPrefix}${taskOf(part)} ${part}`, { value });
  clearTimeout(setDraft.timer);
  setDraft.timer = setTimeout(saveDraft, 500);
}

// One save at a time, so that an older value cannot overtake a newer one. A failed save is repeated after the next refresh.
let saving = Promise.resolve();
let isUnsaved = false;
const saveDraft = () => saving = saving.then(async () => {
  let hasFailed = false;
  for (const { key, task, part, value } of recentChanges().filter(({ savedAt }) => !savedAt)) {
    const text = JSON.stringify(value);
    const isSaved = await postForm('draft', { task, part, value: value ? text : '' });
    if (isSaved && JSON.stringify(recall(key)?.value) === text) remember(key, { value, savedAt: Date.now() });
    hasFailed ||= !isSaved;
  }
  isUnsaved = hasFailed;
  countComments();
});

// `isFresh` means that the page has just come from the server.
function loadDraft(isFresh) {
  const load = (task, part, value) => {
    taskOfPart.set(part, task);
    draft.set(part, value);
  };
  if (isFresh) {
    draft.clear();
    for (const [task, part, text] of JSON.parse(draftData().parts ?? '[]')) load(task, part, parsed(text));
    recentChanges().filter(({ savedAt }) => Date.now() - savedAt > SETTLED_AFTER).forEach(({ key }) => remember(key, undefined));
    saveDraft();
  }
  for (const { task, part, value } of recentChanges()) load(task, part, value);
}

document.addEventListener('visibilitychange', () => { if (document.hidden) saveDraft(); });
