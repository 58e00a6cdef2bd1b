// What matters comes first, on a laptop and on a phone. SCREENSHOTS names a directory for pictures.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { launch, violations } from './browser.js';
import { Night } from './night.js';

const LONG_PROMPT = `Overhaul the shop, so that orders, refunds and invoices share one model of a customer and one way to log
${'Keep every public function, and explain each decision.\n'.repeat(40)}`;
const QUEUE = `mkdir tests; echo 500 >limit; echo 'grep -q 500 limit || { echo FAILED limit; exit 1; }' >tests/limit.sh
  git add .; git commit -qm Limit
  leasehold agent claude --name overhaul --prove --check 'cat tests/*.sh | sh' '${LONG_PROMPT}' 2>&1
  leasehold agent claude --name login --merge 'Fix the flaky login test'
  leasehold agent claude --name dates 'Switch the importer to ISO dates'
  leasehold agent claude --name export --max-failures 1 'Add --json to the export'
  leasehold add --name prepare false; leasehold agent claude --name licence --after-task prepare 'Add a licence'
  leasehold add --name notes --worktree 'echo Hello >NOTES'
  leasehold add --name sweep --each learning_rate=0.00001,0.00003,0.0001,0.0003,0.001,0.003 --each optimizer=adamw_fused,sgd_nesterov,lion_8bit_paged \\
    --metric 'accuracy=acc (.+)' --metric 'validation_loss=loss (.+)' 'echo acc 0.9{index}1; echo loss 0.2{index}; : {learning_rate} {optimizer}'`;
const LAPTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 664 };

const night = new Night();
let browser, page, origin;

before(async () => {
  await night.run(QUEUE);
  await night.sh(`for turn in 1 2 3; do leasehold reply overhaul 'Once more, please'; leasehold wait overhaul; done 2>&1`);
  browser = await launch();
  page = await browser.newPage();
  page.setDefaultTimeout(90_000);
  const url = await night.open();
  origin = new URL(url).origin;
  await page.goto(url);
  await page.waitForURL(`${origin}/report`);
});

after(async () => {
  await browser?.close();
  await night.stop();
});

async function visit(path, viewport) {
  await page.setViewportSize(viewport);
  await page.goto(origin + path);
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/first${path.replace(/\W/g, '-')}-${viewport.width}.png` });
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), viewport.width, path);
}

const bottomOf = async locator => {
  const { y, height } = await locator.first().boundingBox();
  return y + height;
};

// The pairs of visible labels that overlap.
const collisions = selector => page.locator(selector).evaluateAll(labels => {
  const boxes = labels.map(label => ({ text: label.textContent, box: label.getBoundingClientRect() })).filter(({ box }) => box.width);
  const overlap = (a, b) => a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
  if (boxes.length < 2) return ['too few labels'];
  return boxes.flatMap((one, index) => boxes.slice(0, index).filter(other => overlap(one.box, other.box)).map(other => `${other.text} ${one.text}`));
});

for (const name of ['overhaul', 'login', 'dates', 'export', 'notes']) test(`the diff of ${name} starts on the first screen`, async () => {
  await visit(`/tasks/${name}`, LAPTOP);
  const bar = await page.locator('.reply').boundingBox();
  const onLaptop = await bottomOf(page.locator('.code > :is(ins, del)'));
  assert.ok(onLaptop <= Math.min(bar.y, LAPTOP.height), `the line ends at ${onLaptop}, and the bar starts at ${bar.y}`);
  await visit(`/tasks/${name}`, PHONE);
  const onPhone = await bottomOf(page.locator('.code > :is(ins, del)'));
  assert.ok(onPhone <= 1.5 * PHONE.height, `the line ends at ${onPhone}`);
});

test('a result has its title and its evidence once, and the rest unfolds', async () => {
  await visit('/tasks/overhaul', LAPTOP);
  const text = () => page.locator('.head, .review').allInnerTexts().then(texts => texts.join('\n'));
  assert.match(await page.locator('h1').innerText(), /^Overhaul the shop/);
  assert.equal((await text()).match(/passes only with its changes/gi).length, 1);
  assert.ok(!(await page.locator('main').innerText()).replace(/git -C \S+/, '').includes(night.project), 'paths are folded');
  for (const name of ['All 4 turns of the conversation', 'Whole answer', 'Branch leasehold/overhaul']) await page.getByText(name).click();
  assert.equal(await page.locator('.prompt:visible').count(), 4);
  assert.ok((await text()).includes(night.project));
  assert.deepEqual(await violations(page), []);
});

test('the report has what needs you, then what is ready, and then the timeline', async () => {
  await visit('/report', PHONE);
  const headings = await page.locator('main h2').allTextContents();
  assert.match(headings.join('\n'), /^Needs you.*\nReady.*\n(.*\n)*Timeline.*$/);
  assert.deepEqual(await collisions('.night .axis text'), []);
});

test('on a phone the results of a sweep are visible, and the labels of its plot do not collide', async () => {
  for (const query of ['x=learning_rate', 'x=optimizer&over=optimizer']) {
    for (const viewport of [LAPTOP, { width: 721, height: 800 }, PHONE]) {
      await visit(`/batches/sweep?${query}`, viewport);
      assert.deepEqual(await collisions('.scatter svg text'), [], `${query} at ${viewport.width}`);
    }
    const edges = await page.locator('td.measured').evaluateAll(cells => cells.map(cell => cell.getBoundingClientRect().right));
    assert.ok(edges.length >= 36 && edges.every(right => right > 0 && right <= PHONE.width), String(edges));
    assert.deepEqual(await violations(page), []);
  }
});

test('completed merges are folded in the list of tasks', async () => {
  await visit('/tasks', LAPTOP);
  const merge = page.locator('.row', { hasText: 'merge:login' });
  assert.equal(await merge.isVisible(), false);
  await page.getByText('1 completed merge').click();
  assert.equal(await merge.isVisible(), true);
});

test('a button says that it may pay an agent, and no other does', async () => {
  const prices = async path => {
    if (path) await visit(path, LAPTOP);
    return page.locator('main button[data-pays]:enabled').evaluateAll(buttons => buttons.map(button => `${button.textContent}: ${button.dataset.pays}`));
  };
  assert.deepEqual(await prices('/tasks/export'), ['Retry: paid', 'Reply: paid', 'Merge: may pay']);
  await page.getByRole('button', { name: 'Merge', exact: true }).click();
  const label = await page.getByRole('button', { name: 'Merge anyway?' }).evaluate(button => getComputedStyle(button, '::before').content);
  assert.match(label, /may pay/);
  for (const path of ['/tasks/notes', '/tasks/sweep.1', '/batches/sweep']) assert.deepEqual(await prices(path), [], path);
  assert.deepEqual(await prices('/tasks/prepare'), ['Retry: may pay'], 'its retry brings back an agent');
  assert.deepEqual(await prices('/new?kind=agent'), ['Queue the task: paid']);
  for (const [name, expected] of [['export', ['Retry 1 task: paid']], ['prepare', ['Retry 1 task: may pay']], ['notes', []]]) {
    await visit('/tasks', LAPTOP);
    await page.getByLabel(`Select ${name}`).check();
    await page.getByRole('button', { name: 'Retry selected' }).click();
    await page.getByRole('heading', { name: 'Retry 1 task?' }).waitFor();
    assert.deepEqual(await prices(), expected);
  }

  const resumes = async path => (await prices(path)).filter(price => /^(Resume|Open)/.test(price));
  await night.sh('leasehold pause; leasehold add --name plain true; leasehold pause plain; leasehold limit set gpu 1; leasehold limit close gpu');
  for (const path of ['/', '/tasks/plain', '/limits']) assert.deepEqual(await resumes(path), [], path);
  await night.sh(`leasehold agent claude --name later --uses gpu --each part=a,b 'Add a licence {part}'; leasehold pause later`);
  assert.ok((await resumes('/')).includes('Resume: may pay'));
  assert.deepEqual(await resumes('/limits'), ['Open: may pay']);
  for (const path of ['/tasks/later.1', '/batches/later']) assert.deepEqual(await resumes(path), ['Resume: paid'], path);
});
