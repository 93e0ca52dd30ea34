// @ts-check
// DocFX passes a search to Lunr as query syntax, and requires every word. So "--data" would be a syntax error, and a question would
// find nothing, because the index has no "what" or "a". DocFX has no option for this, so the query is changed on its way to the worker.

/**
 * Returns the words of a search. Lunr then ranks a page by the words that it has.
 * @param {string} query
 * @returns {string}
 */
function toWords(query) {
  // The index keeps names such as Cluster:Data and v1/acquire whole.
  const words = query.match(/\w+([:/]\w+)*/g) ?? [];
  const escaped = words.map(word => word.replaceAll(':', '\\:'));

  // The worker does not answer an empty query.
  return escaped.join(' ') || '_';
}

globalThis.Worker = class extends Worker {
  /** @param {{ q?: string }} message */
  postMessage(message) {
    super.postMessage(message.q ? { q: toWords(message.q) } : message);
  }
};

export default {};
