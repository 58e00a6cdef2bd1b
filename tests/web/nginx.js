// A running nginx with TLS in front of a server. Its configuration is the block in the guide.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:https';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

const guide = readFileSync(process.env.PROXY_GUIDE ?? new URL('../../docs/guides/server.md', import.meta.url), 'utf8');
export const documented = guide.match(/```nginx\n([^`]+)```/)[1];

export function replaced(text, old, fresh) {
  assert.ok(text.split(old).length > 1, `the guide has no ${old}`);
  return text.replaceAll(old, fresh);
}

export class Nginx {
  home = mkdtempSync(join(tmpdir(), 'leasehold-nginx.'));

  // The server must know the port before nginx starts. An open connection keeps other tests from getting it, but lets nginx listen.
  async reserve() {
    const listener = createServer().listen(0, '127.0.0.1');
    await once(listener, 'listening');
    this.port = listener.address().port;
    this.holder = connect(this.port, '127.0.0.1');
    await once(listener, 'connection');
    listener.close();
    return this.port;
  }

  async start(block, upstream) {
    const file = name => join(this.home, name);
    execFileSync('openssl', [
      'req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1', '-nodes', '-subj', '/CN=example.com',
      '-addext', 'subjectAltName=DNS:example.com', '-keyout', file('example.com.key'), '-out', file('example.com.pem'),
    ], { stdio: 'pipe' });
    this.certificate = readFileSync(file('example.com.pem'));
    block = replaced(block, /\/etc\/ssl\/\w+/g, this.home);
    block = replaced(block, 'listen 443', `listen 127.0.0.1:${this.port}`);
    block = replaced(block, '127.0.0.1:7420', `127.0.0.1:${upstream}`);
    const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(kind => `${kind}_temp_path ${file(kind)};`);
    writeFileSync(file('nginx.conf'), `daemon off; master_process off; pid ${file('pid')}; error_log stderr crit; events {}
      http { access_log off; ${paths.join(' ')}\n${block} }`);
    const words = ['-e', 'stderr', '-p', this.home, '-c', file('nginx.conf')];
    this.process = spawn('nginx', words, { env: { PATH: `${process.env.PATH}:/usr/sbin` }, stdio: ['ignore', 'ignore', 'inherit'] });
    await once(this.process, 'spawn');
    // It writes this file when it is listening.
    while (!existsSync(file('pid'))) {
      assert.equal(this.process.exitCode, null, 'nginx has exited');
      await sleep(20);
    }
  }

  // Sends a request as a program does.
  async ask(method, path, headers, body) {
    const sent = request({
      host: '127.0.0.1', port: this.port, servername: 'example.com', ca: this.certificate, agent: false, method, path,
      headers: { host: `example.com:${this.port}`, 'content-type': 'application/json', ...headers },
    });
    const [answer] = await once(sent.end(body), 'response');
    return { status: answer.statusCode, text: Buffer.concat(await answer.toArray()).toString() };
  }

  async stop() {
    this.holder?.destroy();
    if (this.process?.kill()) await once(this.process, 'exit');
    rmSync(this.home, { recursive: true, force: true });
  }
}
