
/* --- Reviewing by keyboard --------------------------------------------------------------------------------------- */

const FILE_STOP = '.diff > .file > summary';
const LINE_STOP = `${FILE_STOP}, .diff > .file[open] :is(${ROW}, .gap a:first-child)`;

// Moves from the focus, or from the top of the window if the focus is out of sight.
function step(selector, direction, extend) {
  const [stops, { activeElement }] = [[...document.querySelectorAll(selector)], document];
  const { top, bottom } = activeElement.getBoundingClientRect();
  const isAfter = stop => activeElement.compareDocumentPosition(stop) & Node.DOCUMENT_POSITION_FOLLOWING;
  let stop;
  if (!activeElement.closest('.file') || bottom < 0 || top > innerHeight) stop = stops.find(stop => stop.getBoundingClientRect().top >= 0);
  else stop = direction > 0 ? stops.find(isAfter) : stops.findLast(stop => stop !== activeElement && !isAfter(stop));
  if (!stop || extend && stop.parentElement !== activeElement.parentElement) return;
  moveCursor(stop, { extend });
  if (selector === FILE_STOP) stop.parentElement.scrollIntoView();
}

// Text that is selected with the mouse counts as a selection of its lines.
function commentHere() {
  const { anchorNode, focusNode, isCollapsed } = getSelection();
  const [from, to] = [anchorNode, focusNode].map(node => (node?.closest ? node : node?.parentElement)?.closest(ROW));
  if (!isCollapsed && from && to) select(from, to);
  else if (!document.activeElement.matches(ROW)) return say('Select a line first, with j and k');
  commentOnSelection();
}

// Returns the action of a key in the diff, if it has one.
function diffAction({ key, shiftKey, target }) {
  if (!document.querySelector(FILE_STOP)) return null;
  const arrows = target.matches(`.code, ${ROW}, .gap a`) ? { ArrowDown: 1, ArrowUp: -1 } : {};
  const direction = { j: 1, J: 1, k: -1, K: -1, ...arrows }[key];
  if (direction) return () => step(shiftKey ? ROW : LINE_STOP, direction, shiftKey);
  if (key === ']' || key === '[') return () => step(FILE_STOP, key === ']' ? 1 : -1);
  if (mayComment() && (key === 'c' || key === 'Enter' && target.matches(ROW))) return commentHere;
  return key === 'x' && target.closest('.file') ? () => toggleViewed(target.closest('.file')) : null;
}

let typedAt = -Infinity;
document.addEventListener('keydown', event => {
  const { key, target, timeStamp } = event;
  if (event.isComposing) return;
  if (target.matches('[data-draft]') && !event.repeat) {
    if (key === 'Enter' && (event.ctrlKey || event.metaKey)) target.form.querySelector('button').click();
    if (key === 'Escape') target.blur();
  }
  // Many keyboards type brackets with AltGr or Option.
  const hasModifier = event.metaKey || (event.ctrlKey || event.altKey) && !'[]'.includes(key);
  if (hasModifier || target.closest('input, select, textarea, dialog')) return;
  const control = document.querySelector(`[aria-keyshortcuts="${CSS.escape(key)}"]`);
  if (!(control ?? target).matches('.armed') || key === 'Escape') disarm();
  // Somebody who types a reply outside its box must not merge or discard.
  const action = diffAction(event);
  const isProse = !control && !action || timeStamp - typedAt < 1000;
  if (isProse && /^\S$/.test(key)) typedAt = timeStamp;
  if (isProse || event.repeat && !action) return;
  event.preventDefault();
  if (action) action();
  else if (control.disabled) say(control.title, true);
  else if (control.matches('textarea')) control.focus();
  else if (control.matches('[data-post]:not(.armed)')) arm(control, questionOf(control) ?? `${control.textContent}? Press again`);
  else control.click();
});
