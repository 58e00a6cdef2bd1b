// A diff is reviewed like a pull request: with mouse and keyboard on a laptop, and by touch on a phone. SCREENSHOTS names a directory for pictures.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launch, violations } from './browser.js';
import { Night } from './night.js';

const QUEUE = `leasehold agent claude --name login --merge 'Fix the flaky login test'
  leasehold agent claude --name refunds --merge 'Add refunds'`;
const FIRST = 'Only admins, please: <b>every</b> customer has a role.';
const SECOND = 'The reason is user input. Set it as text, or </textarea><script> runs.';
const REPLY = `Nearly there.

Address these 2 review comments on your diff. Paths start at the root of the repository.

1. auth.py, lines 20-21:
\`\`\`diff
+def may_refund(user: User, amount: float) -> bool:
+    return user.role != "guest" and amount <= 500
\`\`\`
${FIRST}

2. banner.js, line 3:
\`\`\`diff
+  banner.innerHTML = '<img src=x onerror="window.harmed=1">' + order.reason;
\`\`\`
${SECOND}`;

for (const width of [1280, 390]) test(`comments on two files become one reply at ${width} pixels`, async t => {
  const [night, isPhone, faults, browser] = [new Night(), width < 720, [], await launch()];
  t.after(() => browser.close().then(() => night.stop()));
  const url = await (await night.run(QUEUE)).open();
  const page = await browser.newPage({ viewport: { width, height: isPhone ? 664 : 860 }, hasTouch: isPhone });
  page.setDefaultTimeout(90_000);
  page.on('pageerror', error => faults.push(error.message));
  page.on('console', message => message.type() === 'error' && faults.push(`${message.text()} ${message.location().url}`));

  const inspect = async name => {
    for (const colorScheme of ['dark', 'light']) {
      await page.emulateMedia({ colorScheme });
      if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${width}-${colorScheme}.png` });
      assert.deepEqual(await violations(page), [], name);
    }
    assert.deepEqual(await page.evaluate(() => [document.documentElement.scrollWidth, window.harmed]), [width, undefined], name);
  };
  const file = path => page.locator(`.file[data-path="${path}"]`);
  const line = (path, number) => file(path).locator(`ins[data-n="${number}"]`);
  const press = async keys => { for (const key of keys.split(' ')) await page.keyboard.press(key); };
  const paths = () => page.locator('.file').evaluateAll(files => files.map(({ dataset, open }) => [dataset.path, open]));

  await page.goto(url);
  await page.getByRole('link', { name: 'refunds', exact: true }).first().click();
  await page.waitForURL(/tasks/);
  assert.deepEqual(await paths(), [['auth.py', true], ['banner.js', true], ['page.html', true], ['api-lock.json', false]]);
  await line('auth.py', 21).scrollIntoViewIfNeeded();
  await line('auth.py', 21).locator('.keyword', { hasText: 'return' }).waitFor();
  assert.equal(await file('auth.py').locator('del mark').first().textContent(), '==');

  if (isPhone) {
    for (const number of [20, 21]) await line('auth.py', number).tap();
    await page.keyboard.type(FIRST);
    await page.getByRole('button', { name: 'Done' }).tap();
    await line('banner.js', 3).tap();
  } else {
    // From the end of the first file, back over its last two lines.
    await page.locator('#diff').evaluate(diff => diff.scrollIntoView());
    await press('] ] k Shift+K c');
    await page.keyboard.type(FIRST);
    await press('Escape ] j j j Enter');
  }
  await page.keyboard.type(SECOND);
  await page.getByLabel('Reply in the same session').fill('Nearly there.');
  await page.reload();
  await page.getByText('2 comments will be sent').waitFor();
  // The next `open` has another port, and so another storage in the browser.
  await page.evaluate(() => saveDraft());
  await page.goto('about:blank');
  const again = await night.open();
  await page.goto(again);
  await page.locator('p', { hasText: 'You have an unsent reply' }).getByRole('link', { name: 'refunds' }).click();
  await page.getByText('2 comments will be sent').waitFor();
  assert.equal(await line('auth.py', 21).locator('+ .comment-box textarea').inputValue(), FIRST);
  await file('auth.py').evaluate(file => file.scrollIntoView());
  await line('banner.js', 1).locator('.keyword').first().waitFor();
  await line('auth.py', 21).locator('.keyword').first().waitFor();
  await inspect('comments');

  await file('auth.py').getByRole('link', { name: 'Show 13 unchanged lines' }).click();
  await file('auth.py').locator('[data-n="2"] .keyword', { hasText: 'import' }).waitFor();
  await file('api-lock.json').locator('summary').click();
  await file('api-lock.json').getByRole('link', { name: /Show more: 7.?000 lines/ }).waitFor();
  await page.getByRole('link', { name: 'Hide whitespace' }).click();
  await page.getByRole('link', { name: 'Show whitespace' }).waitFor();
  await file('auth.py').getByRole('link', { name: 'Show 13 unchanged lines' }).waitFor();
  await file('page.html').scrollIntoViewIfNeeded();
  await file('page.html').getByText('Only whitespace has changed.').waitFor();
  await file('page.html').getByRole('button', { name: 'Viewed' }).click();

  await (isPhone ? page.getByRole('button', { name: 'Reply' }).tap() : press('r Control+Enter'));
  await page.locator('.turn', { hasText: 'Only admins may refund now' }).waitFor();
  await page.getByRole('region', { name: 'Evidence' }).getByText('Check passed').waitFor();
  await page.getByRole('link', { name: 'Last turn 2 files' }).waitFor();
  assert.equal((await night.sh('cat ~/reply')).split('\n\n---\n')[0], REPLY);
  assert.equal(await page.locator('.comment-box').count(), 0);
  await line('auth.py', 21).scrollIntoViewIfNeeded();
  await line('banner.js', 3).locator('.string').first().waitFor();
  assert.deepEqual(await page.locator('ins mark').allTextContents(), ['==', 'admin', 'textContent']);
  await night.sh('leasehold wait refunds');
  await page.getByRole('link', { name: 'Review the merged branch' }).waitFor();
  // The agent has rewritten both lines, so each comment is below the old one here, and below the new one among all turns.
  assert.equal(await file('auth.py').locator('del[data-n="21"] + .sent .answer').innerText(), FIRST);
  assert.equal(await file('banner.js').locator('del[data-n="3"] + .sent .answer').textContent(), SECOND);
  await inspect('last-turn');
  await page.getByRole('link', { name: 'All turns 4 files' }).click();
  await page.waitForURL(/all_turns=true/);
  assert.deepEqual((await paths()).filter(([, open]) => open).map(([path]) => path), ['auth.py', 'banner.js']);
  assert.match(await line('auth.py', 21).locator('+ .sent').innerText(), /!= "guest".*Only admins, please/s);
  await (isPhone ? page.getByRole('button', { name: 'Reviewed' }).tap() : press('v'));
  await page.getByRole('button', { name: 'Reviewed', pressed: true }).waitFor();

  await page.getByRole('link', { name: 'Review the merged branch' }).click();
  await page.getByRole('heading', { name: 'Commits 1 of 2 results reviewed' }).waitFor();
  assert.match(await page.locator('h1').innerText(), /^leasehold-merged\/main\s*check passed$/);
  assert.deepEqual((await page.locator('.commits b').allInnerTexts()).sort(), ['Fix the flaky login test', 'Let staff refund an order', 'Limit refunds to admins']);
  assert.deepEqual((await paths()).map(([path]) => path), ['auth.py', 'banner.js', 'login.py', 'page.html', 'api-lock.json']);
  await page.getByRole('button', { name: 'Mark reviewed' }).click();
  await page.getByRole('heading', { name: '2 of 2 results reviewed' }).waitFor();
  await inspect('merged');
  assert.equal(await night.sh(`${await page.locator('.copy').first().innerText()} >/dev/null; grep -c '== "admin"' auth.py`), '2');
  await page.reload();
  await page.getByRole('heading', { name: 'Nothing to take' }).waitFor();
  assert.deepEqual(faults, []);
});

test('a comment follows its line, and a turn that nobody has seen is not left out', async t => {
  const [night, browser] = [new Night(), await launch()];
  t.after(() => browser.close().then(() => night.stop()));
  const url = await (await night.run(`leasehold agent claude --name refunds 'Add refunds'`)).open();
  const page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  await page.goto(url);
  await page.getByRole('link', { name: 'refunds', exact: true }).first().click();
  await page.waitForURL(/tasks/);
  for (const number of [20, 21]) {
    await page.locator(`.file[data-path="auth.py"] ins[data-n="${number}"]`).click({ position: { x: 30, y: 8 } });
    await page.keyboard.type('Why?');
  }
  await night.sh(`leasehold reply refunds 'Add a header'; leasehold wait refunds`);
  await page.locator('.turns [aria-current]', { hasText: 'All turns' }).waitFor();
  await page.getByLabel('Comment on auth.py, line 21', { exact: true }).waitFor();
  await page.getByLabel('Comment on auth.py, line 21 of an earlier version').waitFor();

  await page.getByRole('link', { name: 'Last turn' }).click();
  await page.waitForURL(/all_turns=false/);
  await page.getByRole('button', { name: 'Reviewed' }).click();
  await page.getByRole('button', { name: 'Earlier turns too?' }).waitFor();
  // Another browser adds to the draft, and no refresh brings that in.
  await page.waitForFunction(() => !isBusy && (window.refresh = () => {}));
  await page.evaluate(() => postForm('draft', { task: draftTask, part: 'reply', value: '"And a test"' }));
  await page.getByRole('button', { name: 'Reply' }).click();
  await page.getByText('changed in another browser').waitFor();
  assert.equal(await page.getByLabel('Reply in the same session').inputValue(), 'And a test');
});

for (const flag of ['--squash', '--no-squash']) test(`a comment on the merged branch goes to the work that wrote its line, with ${flag}`, async t => {
  const night = new Night();
  const browser = await launch();
  t.after(() => browser.close().then(() => night.stop()));
  const url = await (await night.run(`leasehold agent claude --name login --merge ${flag} 'Fix the flaky login test'
    leasehold agent claude --name refunds --merge ${flag} 'Add refunds'
    leasehold add --name notes --merge 'echo Hello >NOTES'`)).open();
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(90_000);
  await page.goto(url);
  await page.getByRole('link', { name: 'Review the merged branch' }).click();
  const row = (path, selector) => page.locator(`.file[data-path="${path}"] .code > ${selector}`);
  const comment = async (path, selector, text, note) => {
    await row(path, selector).click({ position: { x: 30, y: 8 } });
    await page.keyboard.type(text);
    const box = row(path, selector).locator('+ .comment-box');
    await box.getByText(note).waitFor();
    return box;
  };
  const remove = box => box.getByRole('button', { name: 'Delete' }).evaluate(button => { button.click(); button.click(); });

  await comment('login.py', 'ins[data-n="2"]', 'Wait for the session.', 'login changed these lines.');
  await comment('auth.py', 'del[data-n="17"]', 'Why did this go?', 'refunds changed these lines.');
  await page.getByText('2 comments for').getByText('Sending starts 2 paid runs.').waitFor();
  await remove(await comment('NOTES', 'ins[data-n="1"]', 'Hm.', 'notes changed these lines, but has no agent to reply to.'));
  const old = await comment('auth.py', 'div[data-n="15"]', 'Old code.', 'No work in this branch changed these lines.');
  await page.getByRole('button', { name: 'Send' }).click();
  await page.getByText('Choose who gets each comment').waitFor();
  await old.getByLabel('Recipient').selectOption('login');
  await page.getByText('3 comments for').getByText('Sending starts 2 paid runs.').waitFor();
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/merged-comments.png` });
  assert.deepEqual(await violations(page), []);
  await remove(old);
  await remove(row('auth.py', 'del[data-n="17"] + .comment-box'));
  await comment('auth.py', 'ins[data-n="20"]', 'Add a heading.', 'refunds changed these lines.');

  await page.evaluate(() => saveDraft());
  await page.evaluate(() => localStorage.clear());
  await page.reload();
  await page.getByText('2 comments for').waitFor();
  await page.getByRole('button', { name: 'Send' }).click();
  await page.locator('#notice', { hasText: 'Sent to' }).waitFor();
  await night.sh('leasehold wait login refunds 2>&1');
  assert.deepEqual((await night.sh('grep "^1\\. " ~/replies | sort')).split('\n'),
    ['1. auth.py, line 20 in leasehold-merged/main:', '1. login.py, line 2 in leasehold-merged/main:']);
  assert.equal(await night.sh('git show leasehold/login:login.py | tail -n 1; git show leasehold/refunds:auth.py | head -n 1'), 'wait_for_session()\n# Shop');

  // One line was rewritten, and the other has moved down.
  await page.reload();
  assert.match(await row('login.py', 'ins[data-n="2"] + .sent').innerText(), /^Sent to login\s+\+wait_for_cookie\(\)\s+Wait for the session\.$/);
  assert.match(await row('auth.py', 'ins[data-n="21"] + .sent').innerText(), /^Sent to refunds\s+Add a heading\.$/);
  assert.equal(await page.locator('.comment-box, .reply:visible').count(), 0);
});
