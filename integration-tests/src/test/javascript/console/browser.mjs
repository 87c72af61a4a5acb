// SPDX-License-Identifier: Apache-2.0
// Starts Chromium through playwright-core, which NODE_PATH must contain.
import { createRequire } from "node:module";

const { chromium } = createRequire(import.meta.url)("playwright-core");

/** A name that leads to 127.0.0.1, but that the browser does not treat as loopback. No other name resolves. */
export const LAN_HOST = "node.test";

export const launchBrowser = () =>
  chromium.launch({
    executablePath: process.env.CHROMIUM ?? "/usr/bin/chromium",
    args: [
      "--disable-gpu",
      "--no-proxy-server",
      `--host-resolver-rules=MAP ${LAN_HOST} 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1`,
    ],
  });
