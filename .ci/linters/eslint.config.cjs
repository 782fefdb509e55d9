// CommonJS, because .ci/lint installs these packages outside the tree and only require() searches NODE_PATH.
const js = require('@eslint/js');
const globals = require('globals');

const pages = ['runtime/**'];

module.exports = [
  {files: ['**/*.{js,mjs,cjs}', '**/!(*.*)'], rules: {...js.configs.recommended.rules, eqeqeq: ['error', 'smart']}},
  {files: pages, languageOptions: {globals: {...globals.browser, Chart: 'readonly'}}},
  {ignores: pages, languageOptions: {globals: globals.node}},
];
