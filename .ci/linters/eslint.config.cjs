// SPDX-License-Identifier: Apache-2.0
// A CommonJS module, so that NODE_PATH can point to the installed packages.
const js = require("@eslint/js");
const globals = require("globals");

const CONSOLE = "node/daemon/src/main/resources/console/**";
// These run in Node.js, and hand functions to a browser.
const BROWSER_TESTS = "integration-tests/src/test/javascript/console/**";

module.exports = [
  js.configs.recommended,
  { files: [CONSOLE, BROWSER_TESTS], languageOptions: { globals: globals.browser } },
  { ignores: [CONSOLE], languageOptions: { globals: globals.node } },
];
