// Operating the queue in a real browser, with and without the script.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SERIOUS, launch, violations } from './browser.js';
import { Server } from './server.js';

const server = new Server();
let browser, context, page;
const faults = [];

const leasehold = (...words) => execFileSync(process.env.LEASEHOLD, words, {
  cwd: server.home, env: { PATH: process.env.PATH, HOME: server.home, LEASEHOLD_LOCK_DIR: join(server.home, 'locks') }, stdio: 'pipe',
});
const button = (name, on = page) => on.getByRole('button', { name, exact: true });
const heading = (name, on = page) => on.getByRole('heading', { name }).waitFor();

before(async () => {
  await server.start();
  browser = await launch();
  context = await browser.newContext({ reducedMotion: 'reduce', viewport: { width: 1440, height: 900 } });
  page = await context.newPage();
  page.setDefaultTimeout(60_000);
  page.on('console', message => message.type() === 'error' && faults.push(`${message.text()} at ${message.location().url}`));
  page.on('pageerror', error => faults.push(`error: ${error.message}`));
  await page.goto(server.link);
  await page.waitForURL(`${server.url}/`);
});

after(async () => {
  await browser?.close();
  await server.stop();
});

test('a refresh keeps a half-filled form, and the queue is paused and resumed', async () => {
  await page.getByLabel('Reason for the pause').fill('new <b>driver</b>');
  await page.locator('h1').click();
  await server.submit('true', { name: 'prepare' });
  await heading('1 ended');
  await button('Pause the queue').click();
  await page.getByText(/by \S+@\S+: new <b>driver<\/b>/).waitFor();
  const script = 'test {lr} != 0.2 || test -e fixed || exit 3; test {lr} != 0.4 || until test -e go; do sleep 0.1; done; echo acc {lr}';
  leasehold('add', '--name', 'sweep', '--after-task', 'prepare', '--each', 'lr=0.1,0.2,0.3,0.4', '--metric', 'acc=acc (.+)', '--', 'sh', '-c', script);
  await server.submit('true', { name: 'plot', after_end: 'sweep' });
  await page.locator('.batch', { hasText: '0/4' }).waitFor();
  await button('Resume the whole queue').click();
  await page.locator('.batch', { hasText: '3/4 · 1 running · 1 failed' }).waitFor();
});

test('the new pages suit everybody, also in the dark and on a phone', async () => {
  for (const [colorScheme, width] of [['dark', 390], ['light', 1440]]) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 844 });
    for (const path of ['/', '/batches', '/batches/sweep', '/tasks/plot', '/new']) {
      await page.goto(server.url + path);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width, path);
      assert.deepEqual(await violations(page, SERIOUS), [], `${path} at ${width}, ${colorScheme}`);
    }
  }
});

test('a batch is sorted by a result, and its plot leads to a task', async () => {
  await page.goto(`${server.url}/batches/sweep`);
  await page.getByRole('columnheader', { name: 'acc' }).getByRole('link').click();
  await page.locator('[aria-sort=descending]').waitFor();
  assert.deepEqual(await page.getByRole('rowheader').allTextContents(), ['sweep.3', 'sweep.1', 'sweep.2', 'sweep.4']);
  await page.locator('.scatter circle').last().click();
  await page.getByText('acc = 0.3').waitFor();
});

test('a selection survives a refresh, and is retried', async () => {
  await page.goto(`${server.url}/tasks/plot`);
  await page.locator('.graph').getByRole('link', { name: 'sweep' }).click();
  assert.equal(await button('Retry selected').isDisabled(), true);
  await page.getByLabel('All on this page').check();
  await page.getByText('4 selected').waitFor();
  for (const number of [1, 3, 4]) await page.getByLabel(`Select sweep.${number}`).uncheck();
  await page.locator('h1').click();
  for (const name of ['go', 'fixed']) writeFileSync(join(server.home, name), '');
  await page.getByText('4/4 · 1 failed').waitFor();
  await page.getByText('1 selected').waitFor();
  await button('Retry selected').click();
  await heading('Retried 1 task');
  await page.getByRole('link', { name: 'Back to the list' }).click();
  await page.locator('h1').getByText('completed').waitFor();
});

test('without the script, a task is queued, found and cancelled', async () => {
  const plain = await (await browser.newContext({ javaScriptEnabled: false, storageState: await context.storageState() })).newPage();
  await plain.goto(`${server.url}/new`);
  await plain.getByLabel('Command').fill('rm -r x');
  await plain.getByLabel('Name', { exact: true }).fill('nap');
  await button('Queue the task', plain).click();
  await plain.getByRole('alert').getByText('worker.allow').waitFor();
  await plain.getByLabel('Command').fill('sh -c "sleep 600"');
  await button('Queue the task', plain).click();
  await heading('nap', plain);
  await plain.getByLabel('Find a task').fill('sleep 600');
  await plain.keyboard.press('Enter');
  await plain.getByText('1 task matches').waitFor();
  await plain.getByLabel('All on this page').check();
  await button('Cancel selected', plain).click();
  await button('Cancel 1 task', plain).click();
  await heading(/^Cancel(led|ling) 1 task$/, plain);
  assert.equal((await server.ask('GET', '/api/v1/tasks/nap?wait=30')).status, 'cancelled');
});

test('nothing went wrong behind the scenes', () => assert.deepEqual(faults, []));

test('the form of a limit sets, keeps and removes its bounds', async () => {
  for (const [label, value, usage] of [
    ['Weekly reserve, %', '20', 'weekly usage unknown · 20% reserved'],
    ['Dollars in 24 h', '30', 'weekly usage unknown, $0.00 of $30.00 spent in 24 h · 20% reserved'],
    ['Weekly reserve, %', 'none', '$0.00 of $30.00 spent in 24 h'],
  ]) {
    await page.goto(`${server.url}/limits`);
    await page.getByLabel('Name', { exact: true }).fill('claude');
    await page.getByLabel(label).fill(value);
    await button('Save').click();
    await page.getByText(usage, { exact: true }).waitFor();
  }
});
