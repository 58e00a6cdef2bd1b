// Chromium, and the accessibility checks of axe-core.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { chromium } from 'playwright-core';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');
const executablePath = process.env.CHROMIUM ?? '/usr/bin/chromium';
const args = ['--disable-gpu', '--disable-quic', '--disable-background-networking', '--disable-component-update', '--disable-sync'];

// The headless shell renders pages alike, without the cost of the browser's own interface.
export const launch = (...more) =>
  chromium.launch({ executablePath: process.env.HEADLESS_SHELL || executablePath, args: [...args, ...more] });

// The whole browser, which writes its profile to this directory.
export const launchWithProfile = (directory, options) => chromium.launchPersistentContext(directory, { executablePath, args, ...options });

export const SERIOUS = ['serious', 'critical'];

// What axe-core finds on the page: all faults, or those with one of these impacts.
export async function violations(page, impacts) {
  // Evaluated by the browser's debugger, which the page's own policy does not stop.
  if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(axe);
  const found = await page.evaluate(async () => (await window.axe.run({ resultTypes: ['violations'] })).violations);
  return found.filter(({ impact }) => impacts?.includes(impact) ?? true)
    .map(({ id, nodes }) => `${id}: ${nodes.map(node => node.html).join(' ')}`);
}
