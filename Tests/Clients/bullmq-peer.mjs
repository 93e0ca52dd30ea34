// @ts-check
// BullMQ as a sender of webhooks, for the benchmarks. They control it over HTTP.
// Arguments: its own port, the port of Redis, and the URL of the receiver.
/// <reference types="node" />

import { Agent, createServer, request } from 'node:http';
import { argv } from 'node:process';
import { Queue, Worker } from 'bullmq';

/** @typedef {{ key: string, payload: string }} Work */

const [port, redisPort, receiver] = argv.slice(2);
const connection = { host: '127.0.0.1', port: Number(redisPort) };
const queue = new Queue('work', { connection, defaultJobOptions: { attempts: 5, removeOnComplete: true } });

// This client is faster than fetch.
const agent = new Agent({ keepAlive: true });

/** @type {Pick<Worker, 'close' | 'waitUntilReady'> | undefined} */
let worker;
let lastId = 0;

/**
 * Posts a job to the receiver, with the header fields by which the receiver counts.
 * @param {import('bullmq').Job<Work>} job
 * @returns {Promise<void>}
 */
function deliver(job) {
  const headers = { 'Throttle-Key': job.data.key, 'Throttle-Id': job.id };
  return new Promise((resolve, reject) => {
    const posting = request(receiver, { method: 'POST', agent, headers }, response => {
      response.resume();
      if (response.statusCode === 204) {
        resolve();
      } else {
        reject(new Error(`The receiver answered ${response.statusCode}.`));
      }
    });
    posting.on('error', reject);
    posting.end(job.data.payload);
  });
}

/**
 * Adds jobs. Each caller waits until Redis has stored its job, and then adds the next one.
 * @param {Record<string, number>} numbers
 * @returns {Promise<void>}
 */
async function enqueue({ items, keys, callers, bytes }) {
  const payload = 'x'.repeat(bytes);
  const end = lastId + items;
  await Promise.all(Array.from({ length: callers }, async () => {
    while (lastId < end) {
      lastId++;
      await queue.add('post', { key: `key-${lastId % keys}`, payload }, { jobId: `job-${lastId}` });
    }
  }));
}

/**
 * Starts the deliveries. A rate of 0 means no limit.
 * @param {Record<string, number>} numbers
 * @returns {Promise<void>}
 */
async function resume({ concurrency, rate }) {
  const limiter = rate > 0 ? { max: rate, duration: 1000 } : undefined;
  worker = new Worker('work', deliver, { connection, concurrency, limiter });
  await worker.waitUntilReady();
}

/** @returns {Promise<void>} */
async function pause() {
  await worker?.close();
}

/** @type {Record<string, (numbers: Record<string, number>) => Promise<void>>} */
const commands = { '/enqueue': enqueue, '/resume': resume, '/pause': pause };

createServer(async (call, answer) => {
  const url = new URL(call.url ?? '', 'http://127.0.0.1');
  const numbers = [...url.searchParams].map(([name, value]) => [name, Number(value)]);
  await commands[url.pathname](Object.fromEntries(numbers));
  answer.end();
}).listen(Number(port), '127.0.0.1');
