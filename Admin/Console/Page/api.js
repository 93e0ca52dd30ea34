// Requests to the server. The browser adds the cookie with the token, and this file the header field without which the cookie does not count.

const root = new URL('..', import.meta.url);

/** Whether an application shows the console behind its own login. A server asks for a token instead. */
export const inApplication = 'inApplication' in document.body.dataset;

/** An answer that is not a success, in the words of the server. */
export class Problem extends Error {
  constructor(status, body) {
    super(body.detail ?? `The server answered ${status}.`);
    this.status = status;
    this.body = body;
    this.code = body.code;
    this.faults = body.faults ?? [];
  }
}

function address(path, query) {
  const url = new URL(path, root);
  for (const [name, value] of Object.entries(query ?? {})) {
    if (value !== null && value !== undefined) {
      url.searchParams.set(name, value);
    }
  }
  return url;
}

async function request(path, { query, headers, ...options } = {}) {
  let answer;
  try {
    // A redirect leads to an application's login page, which is no answer.
    const redirect = inApplication ? 'manual' : 'follow';
    answer = await fetch(address(path, query), {
      ...options, headers: { 'Throttle-Console': '1', ...headers }, cache: 'no-store', redirect,
    });
  } catch (error) {
    throw options.signal?.aborted ? error : new Problem(0, { detail: 'The server does not answer.', code: 'no-answer' });
  }
  if (!answer.ok) {
    const problem = await problemOf(answer);
    if (problem.status === 401 && path !== 'console/session') {
      dispatchEvent(new CustomEvent('signed-out', { detail: problem }));
    }
    throw problem;
  }
  return answer;
}

async function problemOf(answer) {
  const body = await answer.json().catch(() => ({}));
  const isForbidden = answer.status === 403 && body.code !== 'cross-origin';
  if (inApplication && (answer.type === 'opaqueredirect' || answer.status === 401 || isForbidden)) {
    return new Problem(401, { detail: 'Your login has expired, or no longer gives access to this page.' });
  }
  return new Problem(answer.status, body);
}

const bodyOf = answer => answer.status === 204 ? null : (answer.headers.get('Content-Type') ?? '').includes('json') ? answer.json() : answer.text();

/** Reads JSON. */
export const get = async (path, query, signal) => bodyOf(await request(path, { query, signal }));

/** Reads rules as they are written in a rule file, with their version. */
export async function getYaml(path, signal) {
  const answer = await request(path, { signal, headers: { Accept: 'application/yaml' } });
  return { text: await answer.text(), tag: answer.headers.get('ETag') };
}

/** Changes something. A text is sent as YAML, and everything else as JSON. */
export async function send(method, path, query, body, headers) {
  const isText = typeof body === 'string';
  const content = body === undefined ? {} : { 'Content-Type': isText ? 'application/yaml' : 'application/json' };
  return bodyOf(await request(path, { method, query, headers: { ...content, ...headers }, body: body === undefined || isText ? body : JSON.stringify(body) }));
}

/** Signs in with a token, which moves into a cookie that no script can read. */
export const signIn = async token => bodyOf(await request('console/session', { method: 'POST', headers: { Authorization: `Bearer ${token}` } }));

/** Reads server-sent events until the signal aborts, and connects again after a failure. */
export async function listen(path, query, signal, onEvent, onState = () => {}) {
  for (let pause = 1000; !signal.aborted; pause = Math.min(2 * pause, 15_000)) {
    try {
      const answer = await request(path, { query, signal, headers: { Accept: 'text/event-stream' } });
      onState(null);
      for await (const { event, data } of events(answer.body.pipeThrough(new TextDecoderStream()).getReader())) {
        pause = 500;
        await onEvent(event, JSON.parse(data));
      }
      onState('The connection ended.');
    } catch (error) {
      if (signal.aborted) {
        return;
      }
      if (error instanceof Problem && error.status >= 400 && error.status < 500) {
        throw error;
      }
      onState(error.message);
    }
    await sleep(pause, signal);
  }
}

/** Sends a form, and reads the events of the answer. */
export async function upload(path, form, signal, onEvent) {
  const answer = await request(path, { method: 'POST', body: form, signal });
  for await (const { event, data } of events(answer.body.pipeThrough(new TextDecoderStream()).getReader())) {
    onEvent(event, JSON.parse(data));
  }
}

async function* events(reader) {
  let rest = '';
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) {
        return;
      }
      const blocks = (rest + value).replaceAll('\r\n', '\n').split('\n\n');
      rest = blocks.pop();
      for (const block of blocks) {
        const fields = block.split('\n').map(line => /^(event|data): ?(.*)$/.exec(line)).filter(Boolean);
        const data = fields.filter(field => field[1] === 'data').map(field => field[2]).join('\n');
        if (data) {
          yield { event: fields.find(field => field[1] === 'event')?.[2] ?? 'message', data };
        }
      }
    }
  } finally {
    // A listener that has failed connects again, so this connection must end.
    reader.cancel().catch(() => {});
  }
}

/** Waits, or returns at once when the signal aborts. */
export const sleep = (milliseconds, signal) => new Promise(resolve => {
  const timer = setTimeout(resolve, milliseconds);
  signal?.addEventListener('abort', () => { clearTimeout(timer); resolve(); }, { once: true });
});

/** Calls a function now and then again after each pause, until the signal aborts. Failures go to the second function. */
export async function repeat(milliseconds, signal, action, onState = () => {}) {
  while (!signal.aborted) {
    try {
      await action();
      onState(null);
    } catch (error) {
      // A part that the host lacks does not come back.
      if (error.code === 'not-available') {
        throw error;
      }
      if (!signal.aborted) {
        onState(error.message);
      }
    }
    await sleep(milliseconds, signal);
  }
}
