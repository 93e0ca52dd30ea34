// @ts-check
/// <reference types="node" />
// Calls samples/LlmGateway on a port of this machine with both SDKs, and prints each outcome with its charge.
// The mock behind the gateway plays the script that a call sends as its API key.

import Anthropic from '@anthropic-ai/sdk';
import OpenAI from 'openai';

/** @typedef {{ json?: object, events?: object[], end?: 'wait' | 'break' | 'drop' }} Script */
/** @typedef {{ openai: OpenAI, anthropic: Anthropic }} Clients */
/** @typedef {AsyncIterable<unknown> & { controller: AbortController }} Stream */
/**
 * @typedef {object} Api
 * @property {string} name
 * @property {(clients: Clients, maxTokens: number) => Promise<Stream>} open
 * @property {object} text An event with ten tokens.
 * @property {object} usage An event that costs 100 + 6 * 50.
 * @property {object} failure
 */

const address = `http://127.0.0.1:${Number(process.argv[2])}`;
const model = 'mock';
const messages = [{ role: /** @type {const} */ ('user'), content: 'Hello' }];
const text = 'word'.repeat(10);
const usage = { input_tokens: 100, output_tokens: 50 };
const error = { type: 'overloaded_error', message: 'Overloaded' };

/** @type {Api[]} */
const apis = [
  {
    name: 'chat',
    open: ({ openai }, max_tokens) => openai.chat.completions.create({ model, messages, max_tokens, stream: true }),
    text: { choices: [{ delta: { role: 'assistant', content: text } }] },
    usage: { choices: [], usage: { prompt_tokens: 100, completion_tokens: 50 } },
    failure: { error },
  },
  {
    name: 'responses',
    open: ({ openai }, max_output_tokens) => openai.responses.create({ model, input: 'Hello', max_output_tokens, stream: true }),
    text: { type: 'response.output_text.delta', delta: text },
    usage: { type: 'response.completed', response: { error: null, usage } },
    failure: { type: 'response.failed', response: { error, usage: null } },
  },
  {
    name: 'messages',
    open: ({ anthropic }, max_tokens) => anthropic.messages.create({ model, messages, max_tokens, stream: true }),
    text: { type: 'content_block_delta', index: 0, delta: { type: 'text_delta', text } },
    usage: { type: 'message_delta', delta: { stop_reason: 'end_turn' }, usage },
    failure: { type: 'error', error },
  },
];

/**
 * Waits until the user has all four places again, and reads the charge from the refusal of a call that never fits.
 * @param {string} user
 */
async function chargeOf(user) {
  for (const end = Date.now() + 60_000; Date.now() < end;) {
    const answer = await fetch(`${address}/v1/messages`, { method: 'POST', headers: { 'X-User': user }, body: '{"max_tokens":1e8}' });
    await answer.text();
    const limits = answer.headers.get('RateLimit') ?? '';
    const charge = 1_000_000 - Number(/"tokens";r=(\d+)/.exec(limits)?.[1]);

    // The rules are read one after another, so a free place does not prove that the estimate is back.
    if (limits.includes('"running";r=4') && charge < 6 * 64_000) {
      return charge;
    }
  }
  throw new Error(`A call of '${user}' still holds its place or its estimate.`);
}

/** @param {unknown} thrown */
function describe(thrown) {
  if (thrown instanceof OpenAI.APIError) {
    return `${thrown.constructor.name} ${thrown.type} "${thrown.message}"`;
  }
  if (thrown instanceof Anthropic.APIError) {
    return `${thrown.constructor.name} ${thrown.type} "${thrown.apiMessage}"`;
  }
  return String(thrown);
}

/**
 * @param {string} user The name of the case.
 * @param {Script} script
 * @param {(clients: Clients) => Promise<unknown>} act
 */
async function show(user, script, act) {
  const options = { apiKey: btoa(JSON.stringify(script)), maxRetries: 0, defaultHeaders: { 'X-User': user } };
  const openai = new OpenAI({ ...options, baseURL: `${address}/v1` });
  const anthropic = new Anthropic({ ...options, authToken: null, baseURL: address });
  const outcome = await act({ openai, anthropic }).catch(describe);
  console.log(`${user}: ${outcome}, costs ${await chargeOf(user)}`);
}

/**
 * Reads a stream to its end, or presses "stop" after some events.
 * @param {Promise<Stream>} opening
 */
async function read(opening, most = 100) {
  const stream = await opening;
  const events = stream[Symbol.asyncIterator]();
  let count = 0;
  while (count < most && !(await events.next()).done) {
    count++;
  }
  stream.controller.abort();
  return `read ${count}`;
}

for (const { name, open, text, usage, failure } of apis) {
  /** @param {Clients} clients */
  const readAll = clients => read(open(clients, 64_000));
  await show(`${name} ends`, { events: [text, usage] }, readAll);
  await show(`${name} fails at once`, { events: [failure] }, readAll);
  await show(`${name} fails later`, { events: [text, failure] }, readAll);
  await show(`${name} is cut short`, { events: [text, text] }, readAll);
  await show(`${name} breaks`, { events: [text], end: 'break' }, readAll);
  await show(`${name} gets no answer`, { end: 'drop' }, readAll);
  await show(`${name} never fits`, {}, clients => open(clients, 1_000_000));
  await show(`${name} is invalid`, {}, clients => open(clients, -1));
}

await show('count_tokens', {}, async ({ anthropic }) => JSON.stringify(await anthropic.beta.messages.countTokens({ model, messages })));
await show('input_tokens', {}, async ({ openai }) => JSON.stringify(await openai.responses.inputTokens.count({ model })));
await show('models of Anthropic', {}, async ({ anthropic }) => (await anthropic.models.list({ limit: 5 })).data);
await show('models of OpenAI', {}, async ({ openai }) => (await openai.models.list()).data);
await show('one model', {}, async ({ openai }) => JSON.stringify(await openai.models.retrieve('maker/mock-4.1')));
await show('another API', {}, ({ openai }) => openai.embeddings.create({ model, input: 'Hello' }));

const warmed = { stop_reason: 'max_tokens', usage: { input_tokens: 3, cache_creation_input_tokens: 900, output_tokens: 0 } };
await show('max_tokens 0', { json: warmed }, async ({ anthropic }) => {
  const message = await anthropic.messages.create({ model, messages, max_tokens: 0 });
  return message.stop_reason;
});

for (const { name, open, text } of apis) {
  const user = `${name} is stopped five times`;
  await show(user, { events: [text], end: 'wait' }, async clients => {
    const charges = [];
    for (let call = 0; call < 5; call++) {
      await read(open(clients, 64_000), 1);
      charges.push(await chargeOf(user));
    }
    return charges.join(' ');
  });
  await show(`${name} sends only its header`, { events: [], end: 'wait' }, clients => read(open(clients, 64_000), 0));
}
