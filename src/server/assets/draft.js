
/* --- The draft of a reply ---------------------------------------------------------------------------------------- */

// The server keeps the draft, one part for the reply box and one for each comment. The browser keeps each change until the server
// has it, and a little longer, since a page that was already on its way still has the old value.
const SETTLED_AFTER = 30_000;
const { task: draftTask, author } = document.querySelector('[data-part=draft]')?.dataset ?? {};
const draftPrefix = `draft ${author} ${draftTask} `;
const draft = new Map();

function recentChanges() {
  return [...rememberedKeys()].filter(key => key.startsWith(draftPrefix)).map(key => ({ key, part: key.slice(draftPrefix.length), ...recall(key) }));
}

function setDraft(part, value = null) {
  draft.set(part, value);
  remember(draftPrefix + part, { value });
  clearTimeout(setDraft.timer);
  setDraft.timer = setTimeout(saveDraft, 500);
}

// One save at a time, so that an older value cannot overtake a newer one. A failed save is repeated after the next refresh.
let saving = Promise.resolve();
let isUnsaved = false;
const saveDraft = () => saving = saving.then(async () => {
  let hasFailed = false;
  for (const { key, part, value } of recentChanges().filter(({ savedAt }) => !savedAt)) {
    const text = JSON.stringify(value);
    const isSaved = await postForm('draft', { task: draftTask, part, value: value ? text : '' });
    if (isSaved && JSON.stringify(recall(key)?.value) === text) remember(key, { value, savedAt: Date.now() });
    hasFailed ||= !isSaved;
  }
  isUnsaved = hasFailed;
  countComments();
});

// `isFresh` means that the page has just come from the server.
function loadDraft(isFresh) {
  if (isFresh) {
    draft.clear();
    const parts = JSON.parse(document.querySelector('[data-part=draft]')?.dataset.parts ?? '{}');
    for (const [part, text] of Object.entries(parts)) draft.set(part, parsed(text));
    recentChanges().filter(({ savedAt }) => Date.now() - savedAt > SETTLED_AFTER).forEach(({ key }) => remember(key, undefined));
    saveDraft();
  }
  for (const { part, value } of recentChanges()) draft.set(part, value);
}

document.addEventListener('visibilitychange', () => { if (document.hidden) saveDraft(); });
