// A running `leasehold serve` with a home of its own. LEASEHOLD names the program.
import { spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const program = process.env.LEASEHOLD;
if (!program) throw new Error('LEASEHOLD names no program: LEASEHOLD=target/debug/leasehold npm test');

export class Server {
  home = mkdtempSync(join(tmpdir(), 'leasehold-web.'));

  // Starts the server, also again after `kill`. The port stays.
  async start(...options) {
    const env = {
      PATH: `${this.home}/bin:${process.env.PATH}`, HOME: this.home, LEASEHOLD_LOCK_DIR: join(this.home, 'locks'),
      LEASEHOLD_ALLOW_COMMANDS: 'sh,true,false',
    };
    const words = ['serve', '--listen', `127.0.0.1:${this.port ?? 0}`, ...options];
    this.process = spawn(program, words, { env, cwd: this.home, stdio: ['ignore', 'ignore', 'pipe'] });
    this.link = await new Promise((resolve, reject) => {
      let said = '';
      this.process.stderr.on('data', piece => {
        said += piece;
        const [port, link] = [/http:\/\/127\.0\.0\.1:(\d+)\//, /(\S+\/sign-in\/\S+) /].map(pattern => said.match(pattern)?.[1]);
        if (port && link) { this.port = port; resolve(link); }
      });
      this.process.on('exit', code => reject(new Error(`the server has ended with ${code}: ${said}`)));
    });
    this.url = `http://127.0.0.1:${this.port}`;
    const tokens = readFileSync(join(this.home, '.local/state/leasehold/tokens'), 'utf8');
    this.token = tokens.match(/^operate (\S+)$/m)[1];
    return this;
  }

  // Ends the server: with SIGKILL as a crash would.
  async kill(signal = 'SIGKILL') {
    this.process.removeAllListeners('exit');
    const ended = new Promise(resolve => this.process.once('exit', resolve));
    if (this.process.kill(signal)) await ended;
  }

  async ask(method, path, body, headers = {}) {
    const answer = await fetch(this.url + path, {
      method, body: body && JSON.stringify(body),
      headers: { authorization: `Bearer ${this.token}`, 'content-type': 'application/json', ...headers },
    });
    const told = await answer.json();
    if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${JSON.stringify(told)}`);
    return told;
  }

  submit(script, more = {}) {
    return this.ask('POST', '/api/v1/tasks', { command: ['sh', '-c', script], ...more });
  }

  async stop() {
    const running = await this.ask('GET', '/api/v1/tasks?status=running').catch(() => ({ tasks: [] }));
    for (const task of running.tasks) await this.ask('POST', `/api/v1/tasks/${task.id}/cancel`).catch(() => {});
    await this.kill('SIGTERM');
    rmSync(this.home, { recursive: true, force: true, maxRetries: 5 });
  }
}
