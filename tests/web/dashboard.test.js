// The pages in a real browser, as people use them.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { SERIOUS, launch, violations } from './browser.js';
import { Server } from './server.js';

const pages = ['/', '/tasks', '/workers', '/limits', '/schedules', '/events'];
// Each would do something if it were taken for more than text.
const tricks = '<img src=x onerror="window.harmed=1">\u001b[31m\u001b]0;t\u0007\u202etxt.exe\r\n</pre><script>window.harmed=1</script>';

const server = new Server();
let browser, context, page;
const faults = [];

before(async () => {
  await server.start('--client-agents', 'claude', '--client-access', 'edit');
  browser = await launch();
  context = await browser.newContext({ reducedMotion: 'reduce', viewport: { width: 1440, height: 900 }, bypassCSP: false });
  page = await context.newPage();
  page.setDefaultTimeout(60_000);
  page.on('console', message => message.type() === 'error' && faults.push(`${message.text()} at ${message.location().url}`));
  page.on('pageerror', error => faults.push(`error: ${error.message}`));
  page.on('request', request => {
    if (!request.url().startsWith(`${server.url}/`) && !request.url().startsWith('data:')) faults.push(`request to ${request.url()}`);
  });
});

after(async () => {
  await browser?.close();
  await server.stop();
});

test('a link signs in, and without it there is only the way in', async () => {
  await page.goto(server.url);
  assert.match(page.url(), /\/sign-in$/);
  await page.fill('input[name=token]', server.token);
  await page.click('text=Sign in');
  await page.waitForURL(`${server.url}/`);
  await page.goto('about:blank');
  await context.clearCookies();
  await page.goto(server.link);
  await page.waitForURL(`${server.url}/`);
  await page.getByRole('heading', { name: 'No tasks running or waiting' }).waitFor();
});

test('a task is watched from its start to its end', async () => {
  const seen = join(server.home, 'seen');
  const script = `for n in 1 2 3; do echo "step $n"; done; until [ -e ${seen} ]; do sleep 0.1; done; echo "bad end" >&2; exit 4`;
  await server.submit(script, { name: 'watched' });
  const row = page.locator('.row', { hasText: 'watched' });
  await row.getByRole('img', { name: 'running' }).waitFor();
  await row.getByText('watched', { exact: true }).click();
  await page.locator('.log', { hasText: 'step 3' }).waitFor();
  writeFileSync(seen, '');
  await page.locator('.log .err', { hasText: 'bad end' }).waitFor();
  await page.getByText('failed after').waitFor();
  const lines = await page.locator('.log pre:not([hidden]) span').allInnerTexts();
  assert.deepEqual(lines, ['step 1', 'step 2', 'step 3', 'bad end']);
  await page.getByLabel('Search the output').fill('STEP 2');
  await page.locator('.log pre:not([hidden])', { hasText: /^step 2$/ }).waitFor();
});

test('a running task is stopped, and a waiting one says why', async () => {
  const { id } = await server.submit('echo on; sleep 600', { name: 'endless' });
  await server.ask('PUT', '/api/v1/limits/gpu', { slots: 1 });
  await server.ask('POST', '/api/v1/limits/gpu/close', { until: '5h', reason: 'all in use' });
  await server.submit('true', { name: 'later', uses: 'gpu' });
  await page.goto(`${server.url}/tasks/${id}`);
  await page.getByText('running for').waitFor();
  const cancel = page.getByRole('button', { name: /cancel/i });
  let isAsked = false;
  page.on('request', request => { isAsked ||= request.url().endsWith('/cancel'); });
  await cancel.dblclick();
  await page.waitForTimeout(700);
  assert.equal(isAsked, false, 'the second click of a double click counts');
  // On a slow machine the question may be gone before the click. A second cancel would get a 409, so the page itself says when
  // the first is sent.
  const isSent = () => page.evaluate(() => {
    const button = document.querySelector('button[data-post$="/cancel"]');
    button.click();
    return button.disabled;
  });
  while (!await isSent()) await page.waitForTimeout(700);
  await page.getByText('cancelled after').waitFor();

  await page.goto(`${server.url}/`);
  await page.getByText('waiting for the limit gpu').waitFor();
  await page.getByRole('link', { name: 'Limits' }).click();
  await page.goto(`${server.url}/tasks/later`);
  await page.locator('.found .blocks', { hasText: 'the limit gpu is closed (all in use)' }).waitFor();
  await page.getByRole('button', { name: 'Edit' }).click();
  await page.getByLabel('Name', { exact: true }).fill('soon');
  await page.getByRole('button', { name: 'Save' }).click();
  await page.getByRole('heading', { name: 'soon' }).waitFor();
  await page.goto(`${server.url}/`);
  await page.getByRole('button', { name: 'Open now' }).click();
  await page.locator('.row', { hasText: 'soon' }).getByRole('img', { name: 'completed' }).waitFor();
});

test('whatever a task says is only text', async () => {
  const quoted = `'${tricks.replaceAll("'", "'\\''")}'`;
  const { id } = await server.ask('POST', '/api/v1/tasks', {
    command: ['sh', '-c', `printf %s ${quoted}; printf %s ${quoted} >&2; exit 1`, tricks], library_ref: tricks, cwd: '/',
  });
  await server.ask('PUT', '/api/v1/limits/odd', { slots: 1 });
  await server.ask('POST', '/api/v1/limits/odd/close', { reason: tricks });
  await server.submit('true', { uses: 'odd' });
  await server.ask('GET', `/api/v1/tasks/${id}?wait=30`);
  for (const path of [...pages, `/tasks/${id}`, `/tasks?find=${encodeURIComponent(tricks)}`]) {
    await page.goto(server.url + path);
    await page.waitForTimeout(300);
    assert.equal(await page.evaluate(() => window.harmed), undefined, path);
    assert.equal(await page.locator('img[src=x], main script').count(), 0, path);
    const text = await page.locator('body').innerText();
    assert.doesNotMatch(text, /[\u0000-\u0008\u001b\u0007\u202e]/, path);
  }
  await page.goto(`${server.url}/tasks/${id}`);
  await page.locator('.log', { hasText: '<img src=x' }).waitFor();
});

test('the page of an agent follows its transcript, leads with its answer, and takes a reply', async () => {
  const assistant = block => ({ type: 'assistant', message: { content: [block] } });
  const events = [
    { type: 'system', subtype: 'init', session_id: 's-1' },
    assistant({ type: 'tool_use', name: 'Read', input: { file_path: 'login.rs' } }),
    assistant({ type: 'text', text: tricks }),
    { type: 'result', is_error: false, result: tricks, permission_denials: [{ tool_name: 'WebFetch' }] },
  ].map(event => `${JSON.stringify(event)}\n`).join('');
  writeFileSync(join(server.home, 'events'), events);
  // The page is loaded in the middle of the third event.
  const cut = events.indexOf('"text"');
  const script = `echo "$*" >call; head -c ${cut} events; until [ -e go ]; do sleep 0.1; done; tail -c +${cut + 1} events`;
  mkdirSync(join(server.home, 'bin'));
  writeFileSync(join(server.home, 'bin/claude'), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
  const { id } = await server.ask('POST', '/api/v1/tasks', { agent: 'claude', prompt: 'Fix it', name: 'login', cwd: server.home });
  await page.goto(`${server.url}/tasks/${id}`);
  await page.locator('.log', { hasText: '● Read login.rs' }).waitFor();
  await page.reload();
  await page.getByLabel('Reply in the same session').fill('And logout');
  writeFileSync(join(server.home, 'go'), '');
  await page.locator('.result', { hasText: '<img src=x' }).waitFor();
  await page.locator('.head').getByText('WebFetch').waitFor();
  await page.locator('.log', { hasText: '<img src=x' }).waitFor();
  await page.locator('h1').getByRole('img', { name: 'needs you' }).waitFor();
  assert.doesNotMatch(await page.locator('.log').innerText(), /"text"/);
  assert.equal(await page.evaluate(() => window.harmed), undefined);
  await page.getByRole('button', { name: 'Reply' }).click();
  await page.waitForURL(url => !url.pathname.endsWith(id));
  await page.locator('.result').waitFor();
  assert.match(readFileSync(join(server.home, 'call'), 'utf8'), /--resume s-1 -- And logout$/m);
  pages.push(`/tasks/${id}`);
});

test('on a phone, a diff is read and a reply adds to its branch', async () => {
  const project = join(server.home, 'project');
  mkdirSync(project);
  const sh = script => execFileSync('sh', ['-ec', script], { cwd: project, env: { PATH: process.env.PATH, HOME: server.home }, encoding: 'utf8' });
  sh(`git init -qb main; seq 20 >login.rs; for name in gone old link; do echo $name >$name; done
    git add .; git -c user.name=t -c user.email=t@example.com commit -qm First`);
  const events = [{ type: 'system', subtype: 'init', session_id: 's-2' }, { type: 'result', is_error: false, result: 'It waits now.' }];
  writeFileSync(join(server.home, 'events'), events.map(event => `${JSON.stringify(event)}\n`).join(''));
  writeFileSync(join(server.home, 'tricks'), tricks);
  writeFileSync(join(server.home, 'bin/claude'), String.raw`#!/bin/sh
    case "$*" in *--resume*) echo "$*" | sed 's/.* -- //' >logout.rs; cat ~/events; exit; esac
    sed -i 's/^12$/-- wait for the cookie/' login.rs; rm gone link; ln -s login.rs link; mv old new
    printf '\0' >image.png; printf 'caf\351\n%01500d\n' 0 >long; seq 200 >numbers; seq 400 >package.lock
    cp ~/tricks "$(tr -d / <~/tricks)"
    touch ~/ready; until [ -e ~/finish ]; do sleep 0.1; done
    echo late >a-late-file; cat ~/events`);
  await page.setViewportSize({ width: 390, height: 844 });
  const { id } = await server.ask('POST', '/api/v1/tasks', { agent: 'claude', prompt: 'Fix it', name: 'cookie', cwd: project });
  for (let tries = 0; tries < 1200 && !existsSync(join(server.home, 'ready')); tries++) await page.waitForTimeout(50);
  await page.goto(`${server.url}/tasks/${id}`);
  const file = name => page.locator('.file', { has: page.locator('summary').getByText(name, { exact: true }) });
  const box = page.getByLabel('Reply in the same session');

  // The refresh at the end of the task keeps what the reader has done meanwhile.
  await page.getByText('includes its uncommitted work').waitFor();
  await box.fill('Do the same');
  await file('package.lock').locator('summary').click();
  await file('long').locator('summary').click();
  writeFileSync(join(server.home, 'finish'), '');
  await page.getByText('git merge leasehold/cookie').waitFor();
  await file('a-late-file').waitFor();
  await page.locator('.result', { hasText: 'It waits now.' }).waitFor();
  assert.equal(await box.inputValue(), 'Do the same');
  assert.deepEqual(await Promise.all(['package.lock', 'long'].map(name => file(name).evaluate(({ open }) => open))), [true, false]);

  assert.deepEqual(await file('login.rs').locator('ins, del').evaluateAll(lines => lines.map(line => [line.dataset.n, line.textContent])),
    [['12', '-12'], ['12', '+-- wait for the cookie']]);
  for (const [name, label] of [['gone', 'deleted'], ['new', 'renamed'], ['image.png', 'added binary'], ['link', 'type changed symlink']]) {
    assert.match(await file(name).locator('.about').innerText(), new RegExp(`^${label}`));
  }
  await file('long').locator('summary').click();
  await file('long').locator('ins').first().waitFor();
  assert.match(await file('long').innerText(), /caf\ufffd\s+\+\s*0{999} … 501 more characters/);
  assert.match(await page.locator('.file', { hasText: 'txt.exe' }).innerText(), /^<img src=x.*<\/pre><script>/s);
  assert.doesNotMatch(await page.locator('.diff').innerText(), /[\u001b\u0007\u202e]/);
  assert.equal(await page.evaluate(() => window.harmed), undefined);
  assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);

  await file('numbers').getByText('+100', { exact: true }).scrollIntoViewIfNeeded();
  const { y, height } = await box.boundingBox();
  assert.ok(y > 0 && y + height < 844, `the reply box is out of sight, at ${y}`);
  await box.fill('Do the same for logout');
  await page.getByRole('button', { name: 'Reply' }).click();
  await page.waitForURL(url => !url.pathname.endsWith(id));
  await page.getByText('git merge leasehold/cookie', { exact: true }).waitFor();
  await file('logout.rs').getByText('+Do the same for logout').waitFor();
  await page.getByRole('link', { name: 'All turns' }).click();
  await file('login.rs').waitFor();
  assert.equal(sh('git show leasehold/cookie:logout.rs; git status --porcelain'), 'Do the same for logout\n');
  await page.getByRole('button', { name: 'Merge' }).click();
  await page.getByText('cookie: merge into leasehold-merged/').waitFor();
  await page.getByText('git merge leasehold-merged/').waitFor();
  await page.getByRole('button', { name: 'Discard' }).click();
  await page.getByRole('button', { name: 'Really revert and discard?' }).waitFor();
  pages.push(`/tasks/${id}`);
});

test('everybody can use the pages, also in the dark and on a phone', async () => {
  const { id } = await server.submit('echo hello; sleep 600', { name: 'for-all' });
  for (const width of [1440, 390]) {
    await page.setViewportSize({ width, height: 844 });
    for (const path of [...pages, `/tasks/${id}`]) {
      await page.goto(server.url + path);
      for (const colorScheme of ['light', 'dark']) {
        await page.emulateMedia({ colorScheme });
        const isWide = await page.evaluate(() => document.documentElement.scrollWidth > window.innerWidth);
        assert.equal(isWide, false, `${path} scrolls sideways at ${width}`);
        assert.deepEqual(await violations(page, SERIOUS), [], `${path} at ${width}, ${colorScheme}`);
      }
    }
  }
});

test('the search box stays in the first row of the header on tablets and laptops', async () => {
  await page.goto(server.url);
  for (const width of [768, 1024, 1161, 1200, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    const [brand, search] = [await page.locator('.brand').boundingBox(), await page.getByLabel('Find a task').boundingBox()];
    assert.ok(search.y < brand.y + brand.height && search.width > 150, `at ${width}: ${JSON.stringify(search)}`);
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
  }
});

test('nothing went wrong behind the scenes', () => assert.deepEqual(faults, []));
