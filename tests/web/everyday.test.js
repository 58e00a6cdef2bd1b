// What a daily user runs into: a stray click, a program that logs to standard error, and many open tabs.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SERIOUS, launch, violations } from './browser.js';
import { Server } from './server.js';

const server = new Server();
let browser, context, page;

const leasehold = (...words) => execFileSync(process.env.LEASEHOLD, words, {
  cwd: server.home, env: { PATH: process.env.PATH, HOME: server.home, LEASEHOLD_LOCK_DIR: join(server.home, 'locks') }, stdio: 'pipe',
});
const button = (name, on = page) => on.getByRole('button', { name, exact: true });
const ended = ({ id }) => server.ask('GET', `/api/v1/tasks/${id}?wait=60`);
const count = async () => (await server.ask('GET', '/api/v1/tasks')).tasks.length;
const gate = name => `until [ -e ${join(server.home, name)} ]; do sleep 0.1; done`;
const open = name => writeFileSync(join(server.home, name), '');
const lines = on => on.locator('.log pre:not([hidden]) span').allInnerTexts();

before(async () => {
  mkdirSync(join(server.home, 'bin'));
  writeFileSync(join(server.home, 'bin/claude'), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
  await server.start('--client-agents', 'claude', '--client-access', 'edit');
  browser = await launch();
  context = await browser.newContext({ reducedMotion: 'reduce', viewport: { width: 1280, height: 800 } });
  context.setDefaultTimeout(60_000);
  page = await context.newPage();
  await page.goto(server.link);
  await page.waitForURL(`${server.url}/`);
});

after(async () => {
  await browser?.close();
  await server.stop();
});

test('only a plain failed command is retried with one click', async () => {
  await ended(await server.submit('true', { name: 'done' }));
  const broken = await ended(await server.submit('false', { name: 'broken' }));
  await ended(await server.ask('POST', '/api/v1/tasks', { agent: 'claude', prompt: 'Fix it', name: 'login', cwd: server.home, max_failures: 1 }));
  leasehold('schedule', 'add', 'nightly', '0 2 1 1 *', '--', join(server.home, 'bin/claude'), '-p', 'Tidy up');
  const asks = async (name, question, on = page) => {
    await button(name, on).click();
    await button(question, on).waitFor();
  };
  const row = name => page.locator('.row', { hasText: name });
  for (const path of ['/', '/tasks']) {
    await page.goto(server.url + path);
    await asks('Retry', 'Run finished work again?', row('done'));
    await asks('Retry', 'Pay for the agent again?', row('login'));
  }
  for (const name of ['done', 'login']) await page.getByLabel(`Select ${name}`).check();
  await button('Retry selected').click();
  await page.getByText('This runs the finished work of 1 task again. This pays for 1 more agent run.').waitFor();
  await button('Retry 2 tasks').waitFor();
  await page.goto(`${server.url}/schedules`);
  await asks('Run now', 'Pay for an extra run?');
  assert.equal(await count(), 3);

  await page.goto(`${server.url}/tasks/broken`);
  await button('Retry').click();
  await page.waitForURL(url => !url.pathname.endsWith(broken.id));
  await page.goto(`${server.url}/tasks/${broken.id}`);
  await asks('Retry', 'Already retried. Run again?');

  await page.goto(`${server.url}/tasks/done`);
  const first = page.url();
  // Both clicks are in one call, because the question goes away by itself on a slow machine.
  await button('Retry').evaluate(retry => { retry.click(); retry.click(); });
  await page.waitForURL(url => url.href !== first);
  assert.equal(await count(), 5);
});

test('output is followed through split characters and attempts, and standard error is not red', async () => {
  const second = join(server.home, 'second');
  const script = `test -e ${second} && { echo again; exit; }; touch ${second}; echo logged >&2
    ${gate('begin')}; printf 'caf\\303'; ${gate('rest')}; printf '\\251\\n'; exit 1`;
  const { id } = await server.submit(script, { max_failures: 2 });
  await page.goto(`${server.url}/tasks/${id}`);
  await page.locator('.log .err').waitFor();
  open('begin');
  await page.locator('.log pre', { hasText: 'caf' }).waitFor();
  open('rest');
  await page.locator('[data-following]', { hasText: 'ended' }).waitFor();
  assert.deepEqual(await lines(page), ['logged', 'café', '— attempt 2 —', 'again']);
  const colours = line => line.evaluate(span => [getComputedStyle(span).color, getComputedStyle(span).backgroundColor]);
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme });
    assert.deepEqual(await colours(page.locator('.log .err')), await colours(page.locator('.log span', { hasText: 'again' })));
    assert.deepEqual(await violations(page, SERIOUS), []);
  }
});

test('eight visible tabs follow a running task', async () => {
  const { id } = await server.submit(`echo first; ${gate('more')}; echo second; ${gate('finish')}`);
  const tabs = [];
  while (tabs.length < 8) {
    const tab = await context.newPage();
    tabs.push(tab);
    await tab.goto(`${server.url}/tasks/${id}`);
    await tab.locator('.log pre', { hasText: 'first' }).waitFor();
  }
  for (const tab of tabs) assert.equal(await tab.evaluate(() => document.hidden), false);
  open('more');
  for (const tab of tabs) await tab.locator('.log pre', { hasText: 'second' }).waitFor();
  open('finish');
  for (const tab of tabs) {
    await tab.getByText('completed after').waitFor();
    assert.deepEqual(await lines(tab), ['first', 'second']);
    await tab.close();
  }
});

test('a page says when the server is gone, and catches up when it is back', async () => {
  const { id } = await server.submit('echo back', { after: '1h' });
  await page.goto(`${server.url}/tasks/${id}`);
  await server.kill('SIGTERM');
  for (const part of ['.health', '[data-following]']) await page.locator(part, { hasText: 'no connection' }).waitFor();
  await server.start();
  await server.ask('PATCH', `/api/v1/tasks/${id}`, { after: '0s' });
  await page.getByText('completed after').waitFor();
  await page.locator('[data-following]', { hasText: 'ended' }).waitFor();
  assert.deepEqual(await lines(page), ['back']);
});
