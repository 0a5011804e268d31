// The rules that eslint recommends, for scripts that run in Node or in a page.
// This file uses require, because import does not look in NODE_PATH.
const js = require("@eslint/js");
const globals = require("globals");

module.exports = [
  js.configs.recommended,
  // A function as the pattern also matches scripts whose name has no extension.
  { files: [() => true], languageOptions: { globals: { ...globals.node, ...globals.browser } } },
];
