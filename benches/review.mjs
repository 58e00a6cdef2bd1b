// Times the review pages of a diff with 10 files and of one with 300 files and 50,000 lines, in Chromium.
// Usage, after `npm ci` in tests/web: LEASEHOLD=target/dist/leasehold node benches/review.mjs
//
// A page is ready when it has loaded, and its first file has its colours and its expandable context. The goal is a ratio of at most 3.
import { launch } from '../tests/web/browser.js';
import { Night } from '../tests/web/night.js';

const ROUNDS = 9;
const SIZES = [10, 300];
const LINES_PER_FILE = 168;

// Half of each file's changed lines are removed, and half are added.
const files = (count, word) => String.raw`for n in $(seq ${count}); do
  seq ${LINES_PER_FILE / 2} | awk -v n=$n '{ print "def f" n "_" $1 "(x): return x.${word} + " $1 }' >m$n.py; done`;

const browser = await launch();
const nights = [];
for (const count of SIZES) {
  const night = await new Night().run(`${files(count, 'old')}; git add .; git commit -qm Old
    cat >~/change <<'END'\n${files(count, 'new')}\nEND
    leasehold add --name change --merge --check true -- sh ~/change`);
  const [url, page] = [await night.open(), await browser.newPage({ viewport: { width: 1280, height: 860 } })];
  await page.goto(url);
  await page.waitForURL(/report$/);
  nights.push({ night, page, origin: new URL(url).origin });
}

const median = values => values.toSorted((a, b) => a - b)[values.length >> 1];
for (const path of ['/tasks/change', '/merged']) {
  const times = nights.map(() => []);
  // The first round compiles the grammar, and does not count.
  for (let round = 0; round <= ROUNDS; round++) {
    for (const [index, { page, origin }] of nights.entries()) {
      const began = performance.now();
      await page.goto(origin + path);
      await page.waitForFunction(() => document.querySelector('.file .keyword'), null, { timeout: 300_000 });
      if (round) times[index].push(performance.now() - began);
      await page.waitForLoadState('networkidle');
      await page.goto('about:blank');
    }
  }
  const ratio = median(times[1].map((time, round) => time / times[0][round]));
  console.log(`${path}: ${SIZES.map((count, index) => `${count} files ${median(times[index]).toFixed(0)} ms`).join(', ')}, ratio ${ratio.toFixed(2)}`);
}
await browser.close();
for (const { night } of nights) await night.stop();
