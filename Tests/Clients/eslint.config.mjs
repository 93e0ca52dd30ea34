// @ts-check
// For `npm run lint`. The paths are relative to the root of the repository.

import js from '@eslint/js';

/**
 * The compiler checks only files that ask for it, because they import files without types.
 * @type {import('eslint').Rule.RuleModule}
 */
const typeChecked = {
  create: context => ({
    Program(node) {
      if (!context.sourceCode.text.startsWith('// @ts-check')) {
        context.report({ node, message: 'Begin the file with "// @ts-check".' });
      }
    },
  }),
};

/** @type {import('eslint').Linter.Config[]} */
export default [
  {
    ignores: [
      'Admin/Console/Page/{api,app,audit,charts,cluster,dialog,dom,history,keys,live,overview,rule,rules,whatif,uPlot.iife.min}.js',
      'Tests/Clients/{grpc-js,ioredis,node-redis,show}.js',
    ],
  },
  js.configs.recommended,
  {
    plugins: { local: { rules: { 'type-checked': typeChecked } } },

    // The compiler finds undefined names, and knows those of the browser.
    rules: { 'local/type-checked': 'error', 'no-undef': 'off', curly: 'error', eqeqeq: 'error', 'no-var': 'error', 'prefer-const': 'error' },
  },
];
