// @ts-check
/// <reference types="node" />
// Serves the handlers of Tests/Testing/Spellings/SiteHandler.cs with the default routing of Express, and prints its port.

import express from 'express';

/** @type {Map<string, number>} */
const runs = new Map();

/**
 * Counts a run of a handler, and names the handler in the answer.
 * @param {import('express').Response} response
 * @param {string} handler
 */
function count(response, handler) {
  runs.set(handler, (runs.get(handler) ?? 0) + 1);
  response.set('Handler', handler).end();
}

const app = express();
app.post('/login', (_, response) => count(response, 'login'));
app.get('/login', (_, response) => count(response, 'form'));
app.get('/report', (_, response) => count(response, 'report'));
app.post('/logins', (_, response) => count(response, 'logins'));
app.post('/admin/login', (_, response) => count(response, 'admin'));
app.post('/login/help', (_, response) => count(response, 'help'));
app.get('/s/:code', (request, response) => {
  const { code } = request.params;
  if (code === 'aB' || code === 'Ab') {
    count(response, `link-${code}`);
  } else {
    response.sendStatus(404);
  }
});
app.get('/runs', (request, response) => response.set('Runs', String(runs.get(String(request.query.of)) ?? 0)).end());
app.get('/ready', (_, response) => response.end());

const server = app.listen(0, '127.0.0.1', error => {
  if (error) {
    throw error;
  }

  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address());
  console.log(`port ${port}`);
});
