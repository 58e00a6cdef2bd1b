// A night is reviewed from `leasehold open`: by keyboard on a laptop, and by touch on a phone. SCREENSHOTS names a directory for pictures.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { launchWithProfile, violations } from './browser.js';
import { Night } from './night.js';

for (const width of [1280, 390]) test(`a night is reviewed at ${width} pixels`, async t => {
  const [night, isPhone, faults] = [new Night(), width < 720, []];
  const context = await launchWithProfile(join(night.home, 'profile'), { viewport: { width, height: isPhone ? 664 : 860 } });
  t.after(() => context.close().then(() => night.stop()));
  const url = await (await night.run()).open();
  const [{ origin }, page] = [new URL(url), await context.newPage()];
  page.setDefaultTimeout(90_000);
  page.on('pageerror', error => faults.push(error.message));
  page.on('console', message => message.type() === 'error' && faults.push(`${message.text()} ${message.location().url}`));
  page.on('request', request => new URL(request.url()).origin === origin || faults.push(request.url()));

  const inspect = async name => {
    for (const colorScheme of ['dark', 'light']) {
      await page.emulateMedia({ colorScheme });
      if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/${name}-${width}-${colorScheme}.png` });
      assert.deepEqual(await violations(page), [], name);
    }
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, name);
  };
  const control = key => page.locator(`[aria-keyshortcuts=${key}]`);
  const use = key => isPhone ? control(key).click() : page.keyboard.press(key);
  const next = async title => {
    await use('n');
    await page.getByRole('heading', { level: 1, name: title }).waitFor();
    await page.waitForLoadState();
  };
  // On a slow machine the button's question may expire before its answer.
  const decide = async key => {
    await control(key).waitFor();
    await page.evaluate(() => {
      const original = fetch;
      window.fetch = (path, options) => { window.isSent ||= options?.method === 'POST'; return original(path, options); };
    });
    while (!await page.evaluate(() => window.isSent)) await use(key);
  };

  await page.goto(url);
  await page.waitForURL(`${origin}/report`);
  assert.equal(JSON.parse(await night.sh('leasehold workers --json')).length, 1);
  await page.getByRole('link', { name: 'Now' }).click();
  await page.getByRole('link', { name: '2 need you' }).click();
  await page.getByRole('heading', { name: '1 ready, 3 done, 2 need you' }).waitFor();
  await page.waitForLoadState();
  const question = await page.getByText('Should the old date format still be accepted?').boundingBox();
  assert.ok(question.y + question.height < page.viewportSize().height, 'the question is on the first screen');
  assert.deepEqual((await page.locator('.night .name').allInnerTexts()).sort(), ['cost $1.55', 'dates', 'export', 'login', 'sweep']);
  assert.doesNotMatch(await page.locator('main').innerText(), /\*\*|##|`|\|--|u\{1b\}/);
  await inspect('report');

  await next('Switch the importer to ISO dates');
  await use('r');
  await page.keyboard.type('Yes, for one more release');
  await page.reload();
  await use('r');
  await (isPhone ? page.getByRole('button', { name: 'Reply' }).click() : page.keyboard.press('Control+Enter'));
  await page.locator('.turn', { hasText: 'both formats' }).waitFor();
  await page.getByRole('region', { name: 'Evidence' }).getByText('Check passed').waitFor();
  await control('m').waitFor();
  assert.deepEqual(await page.locator('.prompt .answer').allTextContents(), ['Switch the importer to ISO dates', 'Yes, for one more release']);
  assert.deepEqual(await page.locator('.files code').allTextContents(), ['NEWS', 'dates.py']);
  await inspect('conversation');

  await next('Add --json to the export');
  assert.match(await page.locator('.outcome').innerText(), /Check failed.*FAILED test_export.*<img src=x/s);
  assert.deepEqual(await page.locator('.markdown :is(a, img)').allInnerTexts(), ['[image] plot']);
  await inspect('failure');
  await decide('d');
  await page.getByText('Discarded', { exact: true }).waitFor();

  await next('Fix the flaky login test');
  await page.getByText('Whole answer').click();
  await page.getByRole('cell', { name: 'waits for the cookie' }).waitFor();
  await inspect('result');
  await decide('m');
  await page.getByText('git merge leasehold-merged/main').waitFor();
  await page.getByRole('button', { name: 'Reviewed', pressed: true }).waitFor();
  await next('2 ready, 3 done');
  await page.getByText('You have seen every result').waitFor();
  assert.equal(await night.sh('git merge -q leasehold-merged/main; tail -n 1 login.py; git branch --list "*export"'), 'wait_for_cookie()');

  await page.getByRole('link', { name: 'New task' }).click();
  await page.getByLabel('Prompt').fill('Add a licence');
  await inspect('new');
  const submitted = page.waitForRequest(request => request.method() === 'POST');
  await page.getByRole('button', { name: 'Queue the task' }).click();
  const { authorization } = await (await submitted).allHeaders();
  await page.locator('.check', { hasText: 'Check passed sh test.sh' }).waitFor();
  assert.deepEqual(faults, []);

  // Another program on this machine gets the cookie but not the password, and no file of the home or the browser has that.
  const other = createServer((request, response) => response.end(JSON.stringify(request.headers))).listen(0, '127.0.0.1');
  t.after(() => other.close());
  await once(other, 'listening');
  const leaked = await (await page.goto(`http://127.0.0.1:${other.address().port}/`)).json();
  assert.deepEqual([leaked.cookie.startsWith('leasehold-'), leaked.authorization], [true, undefined]);
  await context.close();
  const encoded = authorization.split(' ')[1];
  assert.equal(await night.sh(`grep -rlF -D skip -e ${encoded} -e ${atob(encoded).split(':')[1]} ~ || true`), '');
});
