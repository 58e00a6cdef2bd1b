// MCP, with the published schema of the Tasks extension and with the client of the TypeScript SDK.
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { Client, StreamableHTTPClientTransport, UriTemplate } from '@modelcontextprotocol/client';
import { StdioClientTransport } from '@modelcontextprotocol/client/stdio';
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
  assert.equal(tools.length, 14);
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

// Every schema within a schema, with its path.
function* subschemas(schema, path) {
  yield [schema, path];
  const inner = { ...schema.properties, ...schema.anyOf, items: schema.items };
  // `false` is how every client expects a closed object.
  if (schema.additionalProperties !== false) inner.additionalProperties = schema.additionalProperties;
  for (const [name, one] of Object.entries(inner)) if (one !== undefined) yield* subschemas(one, `${path}.${name}`);
}

const transports = {
  HTTP: () => new StreamableHTTPClientTransport(new URL(`${server.url}/mcp`), {
    requestInit: { headers: { authorization: `Bearer ${server.token}` } },
  }),
  stdio: () => new StdioClientTransport({
    command: process.env.LEASEHOLD, args: ['mcp'], cwd: server.home,
    env: { HOME: server.home, LEASEHOLD_LOCK_DIR: `${server.home}/locks`, LEASEHOLD_ALLOW_COMMANDS: 'sh' },
  }),
};

for (const [over, transport] of Object.entries(transports)) describe(`the SDK's client over ${over}`, () => {
  const client = new Client({ name: 'test', version: '1' });
  before(() => client.connect(transport()));
  after(() => client.close());

  async function use(name, args) {
    const result = await client.callTool({ name, arguments: args });
    assert.ok(!result.isError, JSON.stringify(result));
    return result.content[0].text;
  }
  const read = async uri => (await client.readResource({ uri })).contents[0].text;

  test('each schema is inline and has a type', async () => {
    const { tools } = await client.listTools();
    assert.doesNotMatch(JSON.stringify(tools), /"(\$ref|\$defs|definitions|oneOf|allOf)"/);
    for (const tool of tools) for (const root of [tool.inputSchema, tool.outputSchema].filter(Boolean)) {
      assert.equal(root.type, 'object');
      for (const [schema, path] of subschemas(root, tool.name)) {
        assert.ok(schema.anyOf ? !schema.type : schema.type, path);
        if (schema.type?.includes('array')) assert.ok(schema.items, path);
        if (!['wait.seconds', 'list.limit'].includes(path)) assert.doesNotMatch(schema.format ?? '', /^uint/, path);
      }
    }
  });

  test('a tool either only reads, or is destructive', async () => {
    const { tools } = await client.listTools();
    const having = hint => tools.filter(tool => tool.annotations[hint]).map(tool => tool.name).join(' ');
    assert.equal(having('readOnlyHint'), 'wait status log diff list report');
    assert.equal(having('destructiveHint'), 'run submit submit_batch cancel retry reply merge discard');
    assert.equal(having('openWorldHint'), 'run submit submit_batch retry reply merge discard');
  });

  test('a wait of any length is accepted, and one that times out names the next call', async () => {
    await use('submit', { command: 'true', name: 'soon', timeout: '1m30s' });
    assert.match(await use('wait', { task: 'soon', seconds: 86400 }), /completed/);
    await use('submit', { command: 'true', name: 'later', after: '1h' });
    await use('submit_batch', { command: 'true {n}', each: { n: [1] }, name: `sweep-${over}`, after: '1h' });
    for (const name of ['later', `sweep-${over}`]) {
      const answer = await use('wait', { task: name, seconds: 0 });
      const [, task] = answer.match(/still waiting to start\. To keep waiting, call wait with the task "(.+?)"/);
      assert.ok((await use('wait', { task, seconds: 0 })).includes(name));
    }
  });

  test('the name in a resource URI is percent-decoded', async () => {
    const { resourceTemplates } = await client.listResourceTemplates();
    const [task, log] = resourceTemplates.map(({ uriTemplate }) => new UriTemplate(uriTemplate));
    const names = ['x/y', 'x%2Fy', 'x/log', 'größe-学习', '100%', 'a+b?c#d', 'top%10', 'top%ff'];
    for (const name of names) await use('run', { command: ['sh', '-c', 'echo "$0"', name], name });
    for (const name of names) {
      assert.equal(JSON.parse(await read(task.expand({ task: name }))).name, name);
      assert.equal(await read(log.expand({ task: name })), `${name}\n`);
    }
    for (const name of names.filter(name => name !== 'x%2Fy')) {
      assert.equal(await read(`leasehold://tasks/${name}/log`), `${name}\n`, 'unencoded');
    }
    for (const { uri, name } of (await client.listResources()).resources.slice(0, names.length)) {
      assert.equal(JSON.parse(await read(uri)).name, name);
    }
    for (const name of ['no%20such', '%00', '%', '']) {
      await assert.rejects(read(`leasehold://tasks/${name}`), /there is no resource/);
    }
  });
});
