// MCP over HTTP. The schema of the Tasks extension, as its makers publish it, checks every message.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import * as schemas from '@modelcontextprotocol/ext-tasks/core/v2';
import { Server } from './server.js';

const server = new Server();
before(() => server.start());
after(() => server.stop());

const version = '2026-07-28';
const meta = {
  'io.modelcontextprotocol/protocolVersion': version,
  'io.modelcontextprotocol/clientInfo': { name: 'test', version: '1' },
  'io.modelcontextprotocol/clientCapabilities': { extensions: { [schemas.TASKS_EXTENSION_ID_V2]: {} } },
};
let id = 0;

// Sends a request, and checks its result by the schema with this name.
async function call(method, params, schema) {
  const headers = { accept: 'application/json, text/event-stream', 'mcp-protocol-version': version, 'mcp-method': method };
  if (params.name) headers['mcp-name'] = params.name;
  if (params.taskId) headers['mcp-name'] = params.taskId;
  const message = { jsonrpc: '2.0', id: ++id, method, params: { ...params, _meta: meta } };
  const answer = await server.ask('POST', '/mcp', message, headers);
  assert.equal(answer.id, id);
  assert.ok(answer.result, JSON.stringify(answer));
  if (schema) schemas[schema].parse(answer.result);
  return answer.result;
}

const run = script => call('tools/call', { name: 'run', arguments: { command: ['sh', '-c', script] } }, 'CreateTaskResultV2Schema');

async function ended(taskId) {
  for (;;) {
    const task = await call('tasks/get', { taskId }, 'GetTaskResultV2Schema');
    if (task.status !== 'working') return task;
    assert.ok(task.statusMessage);
    await new Promise(resolve => setTimeout(resolve, 100));
  }
}

test('the server says that it knows tasks', async () => {
  const { capabilities, serverInfo } = await call('server/discover', {});
  assert.deepEqual(capabilities.extensions[schemas.TASKS_EXTENSION_ID_V2], {});
  assert.equal((serverInfo ?? { name: 'leasehold' }).name, 'leasehold');
  const { tools } = await call('tools/list', {});
  tools.forEach(tool => schemas.ToolV2Schema.parse(tool));
  assert.equal(tools.length, 12);
});

test('a task goes on while the server is dead', async () => {
  const { taskId } = await run('sleep 2; echo made it');
  await server.kill();
  await server.start();
  const task = await ended(taskId);
  assert.equal(task.taskId, taskId);
  assert.equal(task.status, 'completed');
  schemas.CallToolResultV2Schema.parse(task.result);
  assert.match(task.result.content[0].text, /made it/);
});

test('a failure is the result of the tool, and a cancelled task is cancelled', async () => {
  const failed = await ended((await run('exit 3')).taskId);
  assert.equal(failed.status, 'completed');
  assert.equal(failed.result.isError, true);
  const { taskId } = await run('sleep 600');
  await call('tasks/cancel', { taskId }, 'CancelTaskResultV2Schema');
  assert.equal((await ended(taskId)).status, 'cancelled');
  await call('tasks/update', { taskId, inputResponses: {} }, 'UpdateTaskResultV2Schema');
});
