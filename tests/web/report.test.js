// The report on a phone.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, violations } from './browser.js';
import { Server } from './server.js';

const server = new Server();
let browser;

before(async () => {
  await server.start();
  browser = await launch();
});

after(async () => {
  await browser?.close();
  await server.stop();
});

test('the report fits 390 pixels, and leads to a failed task', async () => {
  const failure = `echo '<img src=x>' >&2; echo ${'x'.repeat(300)} >&2; exit 3`;
  for (const [name, script] of [['good', 'true'], ['n'.repeat(90), failure]]) {
    const { id } = await server.submit(script, { name });
    await server.ask('GET', `/api/v1/tasks/${id}?wait=60`);
  }
  const page = await browser.newPage({ viewport: { width: 390, height: 844 } });
  await page.goto(server.link);
  await page.getByRole('link', { name: 'Report', exact: true }).click();
  await page.getByRole('heading', { name: '1 done, 1 needs you' }).waitFor();
  assert.match(await page.locator('.entry pre').innerText(), /^<img src=x>/);
  const overflowing = await page.evaluate(() =>
    [document.documentElement, ...document.querySelectorAll('main .card')].filter(part => part.scrollWidth > part.clientWidth).length);
  assert.equal(overflowing, 0);
  assert.deepEqual(await violations(page), []);
  await page.locator('.entry a').first().click();
  await page.locator('.pill.is-failed').waitFor();
});
