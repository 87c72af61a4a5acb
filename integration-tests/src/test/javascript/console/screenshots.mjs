// SPDX-License-Identifier: Apache-2.0
// Draws the sample mesh in a running node's console and saves the images for the documentation.
import { launchBrowser } from "./browser.mjs";
import { startProxy } from "./proxy.mjs";
import { sampleResponses } from "./sample-mesh.mjs";

const SHOTS = [
  { name: "mesh", route: "#/mesh", colorScheme: "dark", lastElement: ".with-aside:has(.node)" },
  { name: "why", route: "#/why?bytes=131072", colorScheme: "light", lastElement: ".decision" },
];
const viewport = { width: 1280, height: 860 };

const [nodeUrl, directory] = process.argv.slice(2);
if (!directory) throw new Error("usage: node screenshots.mjs NODE_URL DIRECTORY");
const proxy = await startProxy(nodeUrl, sampleResponses(11));
const browser = await launchBrowser();
for (const { name, route, colorScheme, lastElement } of SHOTS) {
  const page = await browser.newPage({ viewport, colorScheme, deviceScaleFactor: 1.5, reducedMotion: "reduce" });
  await page.goto(proxy.url + route);
  const { y, height } = await page.locator(lastElement).boundingBox();
  await page.screenshot({
    path: `${directory}/console-${name}.png`,
    clip: { x: 0, y: 0, width: viewport.width, height: y + height + 11 },
  });
}
await browser.close();
proxy.close();
