// What the tests prove is on each page. SCREENSHOTS names a directory for pictures.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { launch, violations } from './browser.js';
import { Night } from './night.js';

const QUEUE = `mkdir tests; echo 500 >limit; echo 'grep -q 500 limit || { echo "FAILED <b>limit</b> is too high"; exit 1; }' >tests/limit.sh
  git add .; git commit -qm Limit
  leasehold agent claude --name login --merge --prove 'Fix the flaky login test'
  leasehold agent claude --name limit --merge --prove --after-task login --check 'cat tests/*.sh | sh' 'Raise the limit' 2>&1`;
const MARK = /passes only with its changes to tests\/limit\.sh/i;

test('work that needs its changes to a test comes first, with the failure of the old test', async t => {
  const [night, browser] = [new Night(), await launch()];
  t.after(() => browser.close().then(() => night.stop()));
  const url = await (await night.run(QUEUE)).open();
  const page = await browser.newPage({ viewport: { width: 1280, height: 800 } });
  page.setDefaultTimeout(90_000);
  const inspect = async name => {
    await page.getByText(MARK).first().waitFor();
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/evidence-${name}.png` });
    assert.deepEqual(await violations(page), [], name);
  };

  await page.goto(url);
  await page.getByText('no new test').waitFor();
  await inspect('report');
  await page.getByRole('link', { name: /^Review/ }).first().click();
  await page.waitForURL(/tasks/);
  const evidence = page.getByRole('region', { name: 'Evidence' });
  assert.match(await evidence.locator('h2').textContent(), MARK);
  await evidence.locator('summary').click();
  assert.equal(await evidence.locator('pre').textContent(), 'FAILED <b>limit</b> is too high');
  await inspect('task');
  await page.getByRole('link', { name: 'Review the merged branch' }).click();
  await page.waitForURL(/merged/);
  await inspect('merged');
});
