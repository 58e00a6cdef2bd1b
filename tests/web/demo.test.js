// The review page of `leasehold demo night`. SCREENSHOTS names a directory for pictures.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { launch } from './browser.js';

test('replies on the page of the demo are answered and merged', async t => {
  const home = mkdtempSync(join(tmpdir(), 'leasehold-web.'));
  const urlFile = join(home, 'url');
  writeFileSync(urlFile, '');
  writeFileSync(join(home, 'browser'), '#!/bin/sh\necho "$1" >~/url\n', { mode: 0o755 });
  writeFileSync(join(home, 'claude'), '#!/bin/sh\n', { mode: 0o755 });
  const env = { PATH: `${home}:${process.env.PATH}`, HOME: home, TMPDIR: tmpdir(), BROWSER: 'browser' };
  const demo = spawn(process.env.LEASEHOLD, ['demo', 'night', '--open'], { env, stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(demo, 'exit');
  const browser = await launch();
  t.after(async () => {
    demo.kill();
    await Promise.all([exited, browser.close()]);
    rmSync(home, { recursive: true });
  });
  while (!readFileSync(urlFile, 'utf8') && demo.exitCode === null) await delay(50);

  const page = await browser.newPage({ viewport: { width: 1100, height: 1020 } });
  page.setDefaultTimeout(90_000);
  const picture = name => process.env.SCREENSHOTS && page.screenshot({ path: `${process.env.SCREENSHOTS}/demo-${name}.png` });
  await page.goto(readFileSync(urlFile, 'utf8').trim());
  await page.getByRole('heading', { name: '4 ready, 1 needs you' }).waitFor();
  const report = page.url();
  await picture('report');

  const reportShows = async counts => {
    const deadline = Date.now() + 90_000;
    for (;;) {
      await page.goto(report);
      const heading = await page.getByRole('heading', { level: 1 }).innerText();
      if (heading.endsWith(`: ${counts}`)) return;
      assert.ok(Date.now() < deadline, heading);
      await delay(200);
    }
  };
  const visit = async item => {
    await page.goto(report);
    await page.getByRole('link', { name: item, exact: true }).first().click();
    await page.locator('[aria-keyshortcuts=r]').waitFor();
    await page.waitForLoadState();
  };
  const reply = async (item, text, answer) => {
    await visit(item);
    await picture(item);
    await page.keyboard.press('r');
    await page.keyboard.type(text);
    await page.keyboard.press('Control+Enter');
    await page.locator('.turn', { hasText: answer }).waitFor();
  };
  const note = 'Thanks, "friend" \\ $(exit) `100%`';
  await reply('todo.3', note, 'THANKS.md has the note');
  await page.locator('.diff').getByText(note).waitFor();
  await picture('answered');
  await reply('todo.2', 'Keep the free shipping', 'ship free again');
  await page.getByRole('region', { name: 'Evidence' }).getByText('fail without it').waitFor();
  await reply('todo.4', 'Use euros', 'only saved your reply');
  await reportShows('5 ready');

  // todo.5 needs this result.
  await visit('todo.4');
  // The button asks first, and on a slow machine its question may expire before the answer.
  let isSent = false;
  page.on('request', request => { isSent ||= request.url().endsWith('/discard'); });
  while (!isSent) await page.keyboard.press('d', { delay: 100 });
  await page.getByRole('button', { name: 'Keep it' }).click();
  await page.getByRole('button', { name: 'Keep it' }).waitFor({ state: 'detached' });
  await reportShows('5 ready');

  await page.getByRole('link', { name: 'New task' }).click();
  await page.getByRole('link', { name: 'Agent' }).click();
  assert.deepEqual(await page.locator('select[name=agent] option').allTextContents(), ['stand-in']);

  const place = join(tmpdir(), `leasehold-demo-${demo.pid}`);
  assert.ok(existsSync(place));
  demo.kill('SIGINT');
  assert.deepEqual(await exited, [0, null]);
  assert.ok(!existsSync(place));
});
