// A fresh home with a repository, and a night of agents' work in it. A stand-in plays Claude Code.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';

const DATES = `from datetime import datetime


def parse(text):
    return datetime.strptime(text, "%d.%m.%Y").date()
`;

const AUTH = `"""Who may do what in the shop."""
from dataclasses import dataclass


@dataclass
class User:
    name: str
    role: str = "guest"


def may_view(user: User, order) -> bool:
    return user.role == "admin" or order.owner == user.name


def may_cancel(user: User, order) -> bool:
    # A shipped order can only be returned.
    return may_view(user, order) and order.status == "open"
`;

// The files of the project before and after the task that adds refunds.
const lock = version => Array.from({ length: 4000 }, (_, index) => `"package-${index}": "${version}",\n`).join('');
const BEFORE = { 'auth.py': AUTH, 'api-lock.json': lock('1.0'), 'page.html': '<ul>\n<li>Orders</li>\n</ul>\n' };
const AFTER = {
  'auth.py': `${AUTH.replace('status == "open"', 'status in ("open", "paid")')}

def may_refund(user: User, amount: float) -> bool:
    return user.role != "guest" and amount <= 500
`,
  'banner.js': `export function showRefund(order) {
  const banner = document.querySelector('#banner');
  banner.innerHTML = '<img src=x onerror="window.harmed=1">' + order.reason;
}
`,
  'api-lock.json': lock('2.0'),
  'page.html': '<ul>\n  <li>Orders</li>\n</ul>\n',
};

const LONG_ANSWER = `## What changed\n\n${'* The orders, the refunds and the invoices now share one `Customer`, with one way to log.\n'.repeat(30)}`;

// By a part of the prompt: what the agent runs, its answer, and its cost.
const TURNS = {
  'ISO dates': [
    'sed -i s/%d.%m.%Y/%Y-%m-%d/ dates.py',
    'Two exports still write `31.12.2025`. Should the **old date format** still be accepted?\n\nOUTCOME: question', 0.31,
  ],
  'one more release': [
    String.raw`sed -i '$d' dates.py; printf '    form = "%%d.%%m.%%Y" if "." in text else "%%Y-%%m-%%d"\n    return datetime.strptime(text, form).date()\n' >>dates.py
      echo 'Dates are now ISO 8601. DD.MM.YYYY works for one more release.' >NEWS`,
    '`parse` now accepts **both formats**, and `NEWS` announces the end of the old one.', 0.52,
  ],
  'flaky login': [
    'echo "wait_for_cookie()" >>login.py',
    '## Summary\n\nThe test **raced** with the session cleanup.\n\n| File | Change |\n|---|--:|\n| `login.py` | waits for the cookie |', 0.84,
  ],
  'the export': [
    'echo broken >export.py',
    'Added `--json`. <img src=x onerror="window.harmed=1"> ![plot](https://example.invalid/a.png) [run](javascript:alert(1))', 0.4,
  ],
  'Address these 2 review comments': [
    String.raw`printf %s "$prompt" >~/reply; sed -i 's/!= "guest"/== "admin"/' auth.py; sed -i 's/innerHTML/textContent/' banner.js`,
    'Only admins may refund now, and the banner is set as text.\n\nCOMMIT SUBJECT: Limit refunds to admins\nOUTCOME: done', 0.22,
  ],
  'Address this review comment': [
    String.raw`printf '%s\n' "$prompt" >>~/replies; case $prompt in *login.py*) sed -i s/cookie/session/ login.py ;; *) sed -i '1i # Shop' auth.py ;; esac`,
    'Done.', 0.1,
  ],
  'Overhaul the shop': [
    'rm api-lock.json auth.py; for n in $(seq 40); do seq 9 >part_$n.py; done; sed -i s/%Y/%y/ dates.py; echo 900 >limit; sed -i s/500/900/ tests/limit.sh',
    LONG_ANSWER, 1.2,
  ],
  'Once more': ['echo more >>part_1.py', LONG_ANSWER, 0.2],
  'a header': ["sed -i '1i # Shop' auth.py; sed -i s/500/900/ auth.py", 'Added.', 0.05],
  'refunds': [
    'cp -r ~/refunds/. .',
    'Added `refund`, and a banner that confirms it.\n\nCOMMIT SUBJECT: Let staff refund an order\nOUTCOME: done', 0.61,
  ],
  'Raise the limit': ['echo 900 >limit; sed -i s/500/900/ tests/limit.sh', 'Raised.', 0.12],
  'a licence': ['echo MIT >LICENSE', 'Added.', 0.05],
};

const NIGHT = `leasehold agent claude --name dates 'Switch the importer to ISO dates'
  leasehold agent claude --name login 'Fix the flaky login test'
  leasehold agent claude --name export --max-failures 1 'Add --json to the export'
  leasehold add --name sweep --each seed=1,2,3 -- echo {seed}`;

export class Night {
  home = mkdtempSync(join(tmpdir(), 'leasehold-night.'));
  project = join(this.home, 'shop');
  env = { PATH: `${this.home}/bin:${process.env.PATH}`, HOME: this.home, LEASEHOLD_LOCK_DIR: join(this.home, 'locks') };

  async sh(script) {
    return (await promisify(execFile)('sh', ['-ec', script], { cwd: this.project, env: this.env })).stdout.trim();
  }

  // `script` queues the tasks.
  async run(script = NIGHT) {
    for (const name of ['bin', 'shop', 'refunds']) mkdirSync(join(this.home, name));
    const program = (name, text) => writeFileSync(join(this.home, 'bin', name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    const cases = Object.entries(TURNS).map(([words, [script, result, total_cost_usd]], index) => {
      const usage = { input_tokens: 1000, output_tokens: 100 };
      writeFileSync(join(this.home, `turn-${index}`), `${JSON.stringify({ type: 'result', is_error: false, session_id: 's-1', result, total_cost_usd, usage })}\n`);
      return `*'${words}'*) ${script}; cat ~/turn-${index} ;;`;
    });
    program('claude', `for prompt; do :; done\ncase $prompt in\n${cases.join('\n')}\nesac`);
    // The stand-in needs no sandbox.
    for (const name of ['bwrap', 'socat']) program(name, 'true');
    program('browser', 'echo "$1" >~/url');
    symlinkSync(resolve(process.env.LEASEHOLD), join(this.home, 'bin/leasehold'));
    for (const [name, text] of Object.entries({ 'dates.py': DATES, ...BEFORE })) writeFileSync(join(this.project, name), text);
    for (const [name, text] of Object.entries(AFTER)) writeFileSync(join(this.home, 'refunds', name), text);
    await this.sh(String.raw`git init -qb main; git config user.name t; git config user.email t@example.com
      echo 'log_in()' >login.py; echo 'check = "sh test.sh"' >.leasehold.toml
      printf '%s\n' 'if grep -q broken *.py; then printf "\033[31mFAILED\033(B\033[m test_export\n"; exit 1; fi' >test.sh
      git add .; git commit -qm First; leasehold init --trust
      ${script}
      leasehold start; leasehold wait --all || true`);
    return this;
  }

  // Starts `leasehold open`, and returns the URL that it gives the browser.
  async open() {
    await this.close();
    const file = join(this.home, 'url');
    writeFileSync(file, '');
    this.process = spawn('leasehold', ['open'], { env: { ...this.env, BROWSER: 'browser' }, cwd: this.home, stdio: 'ignore' });
    while (!readFileSync(file, 'utf8') && this.process.exitCode === null) await delay(50);
    return readFileSync(file, 'utf8').trim();
  }

  async close() {
    if (this.process?.kill('SIGINT')) await once(this.process, 'exit');
  }

  async stop() {
    await this.close();
    await this.sh('leasehold stop --now');
    rmSync(this.home, { recursive: true, force: true, maxRetries: 5 });
  }
}
