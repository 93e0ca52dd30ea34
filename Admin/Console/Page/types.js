// @ts-check
// The answers of the API, as far as the page reads them. Only the type checker loads this file.

/**
 * @typedef {{ algorithm: string, [name: string]: unknown }} Limit
 * @typedef {{ id: string, key?: string[], mode?: string, percent?: number, cost?: number | string, overflow?: string,
 *   limit: Record<string, unknown> }} Rule
 * @typedef {{ rule: string, key: string, author: string, limit?: Limit, plan?: string, until?: string, reason?: string,
 *   then?: { plan: string }[], resting?: string, warning?: string }} Override
 * @typedef {{ rule: Rule, key: string, used?: boolean, balance?: number, plans?: string[], override: Override | null, leases: unknown[] }} Explained
 * @typedef {{ signal: AbortSignal, may: (scope: string) => boolean }} Context
 * @typedef {Record<string, string>} Values The fields of a dialog.
 * @typedef {[name: string, scope: string, run: () => Promise<unknown>]} Action Its result is null if nothing was changed.
 */

export {};
