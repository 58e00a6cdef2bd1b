// The dashboard, the API and MCP behind the real nginx.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { launch } from './browser.js';
import { Nginx, documented, replaced } from './nginx.js';
import { Server } from './server.js';

let browser;
before(async () => {
  browser = await launch('--no-proxy-server', '--host-resolver-rules=MAP example.com 127.0.0.1');
});
after(() => browser?.close());

const atRoot = block => replaced(block, 'location /queue/', 'location /');
const withDefaults = replaced(documented, /^ *(?:proxy_(?!pass)|client_).*\n/gm, '');
const setups = {
  'the documented block': { block: documented, prefix: '/queue', isDocumented: true },
  'the documented block at the root': { block: atRoot(documented), prefix: '', isDocumented: true },
  'defaults that strip the prefix': { block: replaced(withDefaults, ':7420;', ':7420/;'), prefix: '/queue' },
  'only a host name, and no header that reveals HTTPS': {
    block: replaced(atRoot(documented), /^ *proxy_set_header.*\n/gm, ''), prefix: '', options: ['--host-name', 'example.com'],
  },
};

async function open(t, base, options = {}) {
  const context = await browser.newContext({ reducedMotion: 'reduce', ignoreHTTPSErrors: true, ...options });
  t.after(() => context.close());
  const page = await context.newPage();
  page.setDefaultTimeout(60_000);
  const faults = [];
  page.on('pageerror', error => faults.push(error.message));
  page.on('request', request => request.url().startsWith(`${base}/`) || faults.push(`request to ${request.url()}`));
  page.on('response', response => response.status() < 400 || faults.push(`${response.status()} from ${response.url()}`));
  const press = name => page.getByRole('button', { name, exact: true }).click();
  const signIn = async token => {
    await page.goto(`${base}/`);
    await page.getByLabel('Token').fill(token);
    await press('Sign in');
    await page.waitForURL(`${base}/`);
  };
  const cookies = async () => (await context.cookies()).map(({ path, secure }) => ({ path, secure }));
  return { context, page, faults, press, signIn, cookies };
}

for (const [name, { block, prefix, options, isDocumented }] of Object.entries(setups)) test(name, async t => {
  const [server, nginx] = [new Server(), new Nginx()];
  t.after(async () => { await nginx.stop(); await server.stop(); });
  const base = `https://example.com:${await nginx.reserve()}${prefix}`;
  await server.start(...options ?? ['--public-url', `${base}/`]);
  await nginx.start(block, server.port);

  const { context, page, faults, press, signIn, cookies } = await open(t, base);
  await page.goto(options ? server.link.replace(server.url, base) : server.link);
  await page.waitForURL(`${base}/`);
  assert.deepEqual(await cookies(), [{ path: `${prefix}/`, secure: true }]);

  await server.submit('true', { name: 'build/x86', after: '1h' });
  await page.getByRole('heading', { name: '1 waiting' }).waitFor();
  // From now on, only an event refreshes this page.
  await server.submit('true', { after: '1h' });
  await page.getByRole('heading', { name: '2 waiting' }).waitFor();

  const gate = join(server.home, 'gate');
  await page.getByRole('link', { name: 'New task' }).click();
  await page.locator('[name=command]').fill(`sh -c 'until test -e ${gate}; do sleep 0.1; done; echo live-$((6 * 7)); sleep 600'`);
  await page.locator('form.new button').click();
  await page.locator('[data-following]', { hasText: 'following' }).waitFor();
  writeFileSync(gate, '');
  await page.locator('.log pre', { hasText: 'live-42' }).waitFor();
  const first = page.url();
  await server.ask('POST', `/api/v1/tasks/${first.split('/').pop()}/cancel`);
  await press('Retry');
  await page.waitForURL(url => url.href !== first && url.href.startsWith(`${base}/tasks/`));
  assert.deepEqual(faults, []);

  const bearer = { authorization: `Bearer ${server.token}` };
  const call = { jsonrpc: '2.0', id: 1, method: 'tools/call', params: { name: 'list', arguments: {} } };
  const accept = 'application/json, text/event-stream';
  assert.match((await nginx.ask('POST', `${prefix}/mcp`, { ...bearer, accept }, JSON.stringify(call))).text, /build\/x86/);
  assert.equal((await nginx.ask('GET', `${prefix}/metrics`, bearer)).status, 200);
  assert.equal((await nginx.ask('POST', `${prefix}/sign-out`, { origin: 'https://other.example' })).status, 403);
  if (isDocumented) {
    assert.equal((await nginx.ask('GET', `${prefix}/api/v1/tasks/build%2Fx86`, bearer)).status, 200);
    const largest = JSON.stringify({ command: ['true'] }).padEnd(8 << 20);
    assert.equal((await nginx.ask('POST', `${prefix}/api/v1/tasks`, bearer, largest)).status, 201);
  }

  const plain = await open(t, base, { javaScriptEnabled: false });
  await plain.signIn(server.token);
  assert.deepEqual(await plain.cookies(), [{ path: `${prefix}/`, secure: true }]);

  const [{ name: key, value }] = await context.cookies();
  const otherTab = await context.newPage();
  await otherTab.goto(`${base}/workers`);
  await press('Sign out');
  await page.waitForURL(`${base}/sign-in`);
  await otherTab.bringToFront();
  await otherTab.waitForURL(`${base}/sign-in`);
  assert.deepEqual(await cookies(), []);
  assert.equal((await nginx.ask('GET', `${prefix}/api/v1/tasks`, { cookie: `${key}=${value}` })).status, 401);
  await signIn(server.token);

  await plain.press('Pause the queue');
  await plain.page.getByText('Paused: the whole queue').waitFor();
  await plain.press('Sign out');
  await plain.page.waitForURL(`${base}/sign-in`);
  assert.deepEqual(plain.faults, []);

  if (isDocumented && prefix) {
    const local = await open(t, server.url);
    await local.page.goto(server.url);
    await local.page.getByLabel('Token').fill(server.token);
    await local.press('Sign in');
    await local.page.waitForURL(`${server.url}${prefix}/`);
    assert.deepEqual(await local.cookies(), [{ path: '/', secure: false }]);
    await local.page.goto(`${server.url}/tasks`);
    await local.page.getByRole('link', { name: 'build/x86' }).click();
    await local.press('Sign out');
    await local.page.waitForURL(`${server.url}${prefix}/sign-in`);
  }
});
